qd_test(tst_upgrade_scripts AREA base SOURCES tst_upgrade_scripts.cpp LINKS qd_upgrade)
