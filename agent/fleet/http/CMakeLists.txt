# What fleetd says over HTTP, for fleet's own clients.
qd_library(qd_fleet_http
    LINKS qd_base qd_model qd_codec qd_unitfile qd_http qd_rpc qd_fleet_engine qd_fleet Qt6::Core Qt6::Network)
