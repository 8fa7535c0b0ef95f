qd_test(tst_log_state AREA store SOURCES tst_log_state.cpp LINKS qd_externalstore)
