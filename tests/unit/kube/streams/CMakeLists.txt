qd_test(tst_stream_protocols AREA pods SOURCES spdy_client.h tst_stream_protocols.cpp LINKS qd_kube_streams_engine)
qd_test(tst_stream_sessions AREA pods SOURCES spdy_client.h tst_stream_sessions.cpp LINKS qd_kube_streams)
