qd_library(qd_node_trash LINKS qd_control)
