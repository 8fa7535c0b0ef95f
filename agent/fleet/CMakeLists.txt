qd_library(qd_fleet
    LINKS qd_store_client qd_base qd_model qd_unitfile qd_fleet_engine qd_fleet_leases qd_systemd Qt6::Core Qt6::DBus)
