qd_test(tst_access SOURCES tst_access.cpp LINKS qd_access)
