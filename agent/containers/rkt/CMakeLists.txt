qd_library(qd_appc
    LINKS qd_base qd_model qd_api qd_options qd_http qd_kube qd_unitfile qd_containers qd_images qd_nativeruntime
          Qt6::Core Qt6::Network OpenSSL::Crypto PkgConfig::ARCHIVE PkgConfig::SYSTEMD)
