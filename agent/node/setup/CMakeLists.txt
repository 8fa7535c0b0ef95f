qd_library(qd_node_setup LINKS qd_membership qd_network)
