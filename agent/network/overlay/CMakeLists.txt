qd_library(qd_network
    LINKS qd_firewall qd_base qd_model qd_rpc qd_control qd_systemd qd_unitfile Qt6::Core Qt6::Network PkgConfig::NETLINK)
