qd_test(tst_sso SOURCES tst_sso.cpp LINKS qd_sso)
