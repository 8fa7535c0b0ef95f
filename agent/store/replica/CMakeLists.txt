qd_library(qd_replica
    LINKS qd_base qd_model qd_raft qd_wal qd_store qd_kv Qt6::Core)
