qd_library(qd_balancer LINKS qd_base qd_options qd_http qd_balancer_engine Qt6::Core Qt6::Network)
