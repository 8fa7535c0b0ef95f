qd_library(qd_routes LINKS qd_base Qt6::Core Qt6::Network)
