qd_library(qd_update_tools LINKS qd_base qd_options qd_http qd_update qd_update_disk Qt6::Core Qt6::Network)
qd_program(quarterdeck-update COMPONENT agent SOURCES main.cpp LINKS qd_update_tools)
