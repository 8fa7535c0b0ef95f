qd_library(qd_localcluster
    LINKS qd_base Qt6::Core Qt6::Network)
