qd_test(tst_options AREA base SOURCES tst_options.cpp LINKS qd_options qd_base)
qd_test(tst_go_duration SOURCES tst_go_duration.cpp LINKS qd_options)
