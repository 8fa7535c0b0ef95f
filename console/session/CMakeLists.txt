qd_library(qd_session
    LINKS qd_base qd_model qd_codec qd_rpc qd_security qd_unitfile Qt6::Core Qt6::Network)
