qd_library(qd_replica
    LINKS qd_base qd_model qd_raft qd_wal qd_store Qt6::Core)
