qd_library(qd_journal
    LINKS qd_base qd_unitfile Qt6::Core Qt6::Network PkgConfig::SYSTEMD)
