qd_test(tst_pod_security AREA pods SOURCES tst_pod_security.cpp LINKS qd_kube_admission)
