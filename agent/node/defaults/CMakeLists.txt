qd_library(qd_defaults LINKS qd_network qd_node_setup qd_operations qd_store_encryption)
qd_feature(service.h defaults::start)
