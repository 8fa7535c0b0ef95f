qd_test(tst_trash SOURCES tst_trash.cpp LINKS qd_trash)
qd_test(tst_trash_rules SOURCES tst_trash_rules.cpp LINKS qd_trash)
