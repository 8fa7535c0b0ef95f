find_package(Threads REQUIRED)
qd_library(qd_wal
    LINKS qd_base qd_raft Qt6::Core Threads::Threads)
