qd_library(qd_kv
    LINKS qd_base Qt6::Core)
