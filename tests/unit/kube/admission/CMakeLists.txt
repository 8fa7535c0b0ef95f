qd_test(tst_pod_security AREA pods SOURCES tst_pod_security.cpp LINKS qd_kube_admission)
qd_test(tst_kube_validation AREA pods SOURCES tst_kube_validation.cpp LINKS qd_kube_admission qd_kube_schema)
