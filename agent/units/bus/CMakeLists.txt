qd_library(qd_units_bus
    LINKS qd_base qd_unitfile qd_units_engine qd_units_driver Qt6::Core Qt6::DBus)
