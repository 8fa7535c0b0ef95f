qd_library(qd_kv
    LINKS qd_base qd_store_client Qt6::Core)
