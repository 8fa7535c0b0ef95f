qd_library(qd_control
    LINKS qd_base qd_model qd_codec qd_rpc qd_security qd_kv Qt6::Core Qt6::Network OpenSSL::Crypto
          PkgConfig::SYSTEMD)
