qd_test(tst_trash SOURCES tst_trash.cpp LINKS qd_trash)
