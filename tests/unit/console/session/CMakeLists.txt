qd_test(tst_session SOURCES tst_session.cpp LINKS qd_console_api qd_rpc qd_model)
qd_test(tst_rolling_restart SOURCES tst_rolling_restart.cpp LINKS qd_console_api qd_demo qd_model)
qd_test(tst_store_file SOURCES tst_store_file.cpp LINKS qd_console_api qd_model)
