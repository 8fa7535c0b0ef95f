qd_test(tst_kube_server AREA pods SOURCES tst_kube_server.cpp LINKS qd_kube_server_engine)
