qd_test(tst_upgrade_applications AREA pods SOURCES tst_upgrade_applications.cpp LINKS qd_upgrade)
