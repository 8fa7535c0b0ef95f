qd_library(qd_unitd
    LINKS qd_base qd_options qd_unitfile qd_units_engine qd_units_driver qd_units_bus qd_journal Qt6::Core)
qd_program(quarterdeck-unitd COMPONENT agent SOURCES main.cpp LINKS qd_unitd)
add_dependencies(quarterdeck-unitd quarterdeck-keeper) # which it starts
