qd_test(tst_upgrade AREA pods upgrade SOURCES tst_upgrade.cpp LINKS qd_upgrade)
