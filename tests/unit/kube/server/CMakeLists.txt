qd_test(tst_kube_server AREA pods SOURCES tst_kube_server.cpp LINKS qd_kube_server_engine)
qd_test(tst_kube_documents AREA pods SOURCES tst_kube_documents.cpp LINKS qd_kube_server_engine qd_kube_stats)
qd_test(tst_kube_rbac AREA pods SOURCES tst_kube_rbac.cpp LINKS qd_kube_kinds)
