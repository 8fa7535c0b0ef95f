qd_test(tst_fleetctl SOURCES tst_fleetctl.cpp LINKS qd_fleetctl)
