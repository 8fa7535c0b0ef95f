qd_library(qd_images
    LINKS qd_base qd_model qd_api qd_rpc qd_control qd_http Qt6::Core Qt6::Network OpenSSL::Crypto PkgConfig::ARCHIVE)
