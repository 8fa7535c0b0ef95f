qd_library(qd_localcluster
    LINKS qd_base qd_http qd_options Qt6::Core Qt6::Network)
