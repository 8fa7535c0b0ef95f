qd_library(qd_store
    LINKS qd_base qd_raft Qt6::Core)

add_subdirectory(replica)
