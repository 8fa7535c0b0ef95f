qd_test(tst_window_options SOURCES tst_window_options.cpp LINKS qd_window)
