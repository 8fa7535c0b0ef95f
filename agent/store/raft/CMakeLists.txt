qd_library(qd_raft
    LINKS qd_base Qt6::Core)
