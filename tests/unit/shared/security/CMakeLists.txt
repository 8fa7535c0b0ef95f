qd_test(tst_security SOURCES tst_security.cpp LINKS qd_security)
