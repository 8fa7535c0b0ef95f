qd_library(qd_journal
    LINKS qd_base qd_model qd_unitfile qd_journal_format Qt6::Core Qt6::Network PkgConfig::SYSTEMD)
