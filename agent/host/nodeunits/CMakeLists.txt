qd_library(qd_nodeunits
    LINKS qd_base qd_model qd_codec qd_control qd_rpc qd_security qd_unitfile qd_systemd qd_journal_reader Qt6::Core Qt6::DBus Qt6::Network)
qd_feature(features.h nodeunits::startUnitMethods)
qd_feature(features.h nodeunits::startShellMethod)
