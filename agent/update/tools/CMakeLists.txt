qd_library(qd_update_tools LINKS qd_base qd_options qd_http qd_update qd_update_delta qd_update_disk Qt6::Core Qt6::Network)
