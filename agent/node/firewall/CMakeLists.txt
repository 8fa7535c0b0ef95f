qd_library(qd_host_firewall LINKS qd_config qd_network qd_operations qd_upgrade)
qd_feature(service.h firewall::start)
