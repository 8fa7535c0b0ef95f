qd_test(tst_cloudconfig SOURCES tst_cloudconfig.cpp LINKS qd_cloudconfig)
qd_test(tst_cloudconfig_apply SOURCES tst_cloudconfig_apply.cpp LINKS qd_cloudconfig qd_config)
qd_test(tst_yaml_graph SOURCES tst_yaml_graph.cpp LINKS qd_cloudconfig)
qd_test(tst_cloudconfig_plan SOURCES tst_cloudconfig_plan.cpp LINKS qd_cloudconfig)
