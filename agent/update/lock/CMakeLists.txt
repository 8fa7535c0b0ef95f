qd_library(qd_update
    LINKS qd_store_client qd_base qd_model qd_codec qd_rpc qd_security qd_config Qt6::Core Qt6::Network)
