qd_test(tst_health SOURCES tst_health.cpp LINKS qd_health qd_kube_nodes_engine qd_metrics)
qd_test(tst_incidents SOURCES tst_incidents.cpp LINKS qd_health_rules)
qd_test(tst_states SOURCES tst_states.cpp LINKS qd_health)
