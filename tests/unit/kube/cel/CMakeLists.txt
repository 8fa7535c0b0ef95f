qd_test(tst_kube_cel AREA pods SOURCES tst_kube_cel.cpp LINKS qd_kube_kinds)
