qd_library(qd_addresses LINKS qd_operations qd_raft qd_network)
qd_feature(addresses.h addresses::start)
