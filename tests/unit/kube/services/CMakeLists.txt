qd_test(tst_kube_proxy AREA pods SOURCES tst_kube_proxy.cpp LINKS qd_kube_proxy)
qd_test(tst_kube_dns AREA pods SOURCES tst_kube_dns.cpp LINKS qd_kube_dns)
qd_test(tst_listening_sockets AREA pods SOURCES tst_listening_sockets.cpp LINKS qd_kube_proxy)
