qd_library(qd_mesh LINKS qd_config qd_control qd_membership qd_network qd_security)
