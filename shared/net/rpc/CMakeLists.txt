qd_library(qd_rpc
    LINKS qd_api qd_base qd_codec qd_security Qt6::Core Qt6::Network)
