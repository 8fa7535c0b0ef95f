qd_test(tst_kube_csi AREA pods SOURCES tst_kube_csi.cpp LINKS qd_kube_controllers qd_kube_kubelet)
