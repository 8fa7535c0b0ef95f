qd_library(qd_unitd
    LINKS qd_base qd_options qd_unitfile qd_units_engine qd_units_driver qd_units_bus qd_journal Qt6::Core)
