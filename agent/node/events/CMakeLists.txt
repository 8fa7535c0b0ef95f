qd_library(qd_events
    LINKS qd_base qd_model qd_codec qd_rpc qd_store qd_fleet_engine Qt6::Core)
