qd_test(tst_kube_client AREA pods console SOURCES tst_kube_client.cpp fake_transport.h LINKS qd_kube_client)
qd_test(tst_pod_models AREA pods console SOURCES tst_pod_models.cpp LINKS qd_models qd_demo Qt6::Qml)
qd_test(tst_spdy_channels AREA pods console SOURCES tst_spdy_channels.cpp LINKS qd_kube_client qd_kube_streams_engine)
qd_test(tst_pod_rows AREA pods console SOURCES tst_pod_rows.cpp fake_transport.h LINKS qd_models qd_demo Qt6::Qml)
