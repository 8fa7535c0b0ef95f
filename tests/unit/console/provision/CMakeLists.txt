qd_test(tst_provision AREA cli SOURCES tst_provision.cpp LINKS qd_provision)
qd_test(tst_network_choice AREA cli SOURCES tst_network_choice.cpp LINKS qd_provision)
