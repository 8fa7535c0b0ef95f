qd_test(tst_kube_schema AREA pods SOURCES tst_kube_schema.cpp LINKS qd_kube_kinds)
qd_test(tst_kube_yaml AREA pods SOURCES tst_kube_yaml.cpp LINKS qd_kube)
