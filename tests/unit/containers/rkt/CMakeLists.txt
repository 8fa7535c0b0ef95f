qd_test(tst_appc_rules AREA containers SOURCES tst_appc_rules.cpp LINKS qd_appc)
