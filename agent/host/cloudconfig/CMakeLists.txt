# User-data of a node: what a cloud-config says, what is wrong with it, and doing it.
qd_library(qd_cloudconfig
    LINKS qd_http qd_api qd_base qd_options qd_systemd qd_unitfile qd_yaml Qt6::Core Qt6::Network PkgConfig::ZLIB crypt)
