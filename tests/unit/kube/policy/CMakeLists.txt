qd_test(tst_policy AREA containers SOURCES tst_policy.cpp LINKS qd_policy)
