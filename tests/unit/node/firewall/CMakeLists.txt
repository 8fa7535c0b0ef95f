qd_test(tst_host_firewall SOURCES tst_host_firewall.cpp LINKS qd_host_firewall)
qd_test(tst_open_ports SOURCES tst_open_ports.cpp LINKS qd_exposure)
