qd_library(qd_store
    LINKS qd_base qd_store_client Qt6::Core)
