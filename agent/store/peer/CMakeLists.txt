qd_library(qd_peer
    LINKS qd_replica qd_base qd_raft qd_security Qt6::Core Qt6::Network)
