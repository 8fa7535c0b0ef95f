qd_test(tst_pod_machine AREA pods SOURCES tst_pod_machine.cpp LINKS qd_kube_kubelet)
qd_test(tst_pod_plans AREA pods SOURCES tst_pod_plans.cpp LINKS qd_kube_kubelet)
qd_test(tst_node_resources AREA pods SOURCES tst_node_resources.cpp LINKS qd_kube_kubelet)
