qd_test(tst_delta AREA update SOURCES tst_delta.cpp LINKS qd_update_delta)
