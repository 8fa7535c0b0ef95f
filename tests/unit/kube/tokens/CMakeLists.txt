qd_test(tst_kube_tokens AREA pods SOURCES tst_kube_tokens.cpp LINKS qd_kube_server_engine qd_kube_kubelet)
