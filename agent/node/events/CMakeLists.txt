qd_library(qd_events
    LINKS qd_control qd_http qd_base qd_model qd_codec qd_rpc qd_fleet_engine Qt6::Core)
