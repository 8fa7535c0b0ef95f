add_subdirectory(engine)
qd_library(qd_balancer LINKS qd_base qd_options qd_http qd_balancer_engine Qt6::Core Qt6::Network)
qd_program(quarterdeck-balancer COMPONENT agent SOURCES main.cpp LINKS qd_balancer)
