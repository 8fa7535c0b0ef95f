qd_test(tst_automations AREA operations SOURCES tst_automations.cpp LINKS qd_automations qd_membership)
