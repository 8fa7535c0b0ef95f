qd_library(qd_localcluster
    LINKS qd_base qd_http qd_options qd_update_disk qd_update_settings Qt6::Core Qt6::Network PkgConfig::ARCHIVE)
