qd_test(tst_rolling_update AREA pods SOURCES tst_rolling_update.cpp LINKS qd_rolling_update)
