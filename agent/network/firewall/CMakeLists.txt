qd_library(qd_firewall)
