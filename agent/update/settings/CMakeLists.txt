qd_library(qd_update_settings LINKS qd_options qd_base qd_control qd_unitfile qd_update_disk Qt6::Core Qt6::Network)
