qd_test(tst_trace_rules AREA containers SOURCES tst_trace_rules.cpp LINKS qd_tracing qd_containers)
qd_test(tst_static_manifest AREA pods SOURCES tst_static_manifest.cpp LINKS qd_kube_kubelet)
