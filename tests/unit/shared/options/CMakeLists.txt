qd_test(tst_options AREA base SOURCES tst_options.cpp LINKS qd_options qd_base)
