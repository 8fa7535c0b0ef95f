qd_test(tst_stream_protocols SOURCES spdy_client.h tst_stream_protocols.cpp AREA pods LINKS qd_kube_streams_engine)
qd_test(tst_stream_sessions SOURCES spdy_client.h tst_stream_sessions.cpp AREA pods LINKS qd_kube_streams)
