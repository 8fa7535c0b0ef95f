qd_library(qd_certificates LINKS qd_http qd_operations qd_raft qd_security)
