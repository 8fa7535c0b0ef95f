# Following changed addresses: a node's own, and those of its voters.
qd_library(qd_reconnect LINKS qd_mesh qd_node_setup Qt6::Core Qt6::Network)
