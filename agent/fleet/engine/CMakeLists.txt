qd_library(qd_fleet_engine
    LINKS qd_base qd_model qd_codec qd_unitfile qd_scheduler Qt6::Core)
