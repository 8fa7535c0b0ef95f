# Stops a single-instance unit when its lease expires.
qd_library(qd_fleet_leases
    LINKS qd_base qd_fleet_engine qd_systemd Qt6::Core Qt6::DBus)
