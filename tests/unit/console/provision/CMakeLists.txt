qd_test(tst_provision AREA cli SOURCES tst_provision.cpp LINKS qd_provision)
