qd_library(qd_units_engine
    LINKS qd_base qd_unitfile Qt6::Core)
