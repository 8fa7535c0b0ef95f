qd_library(qd_balancer_engine LINKS qd_options qd_base Qt6::Core)
