qd_library(qd_provision LINKS qd_base qd_api qd_model qd_session qd_console_api qd_ssh qd_upgrade_check
    Qt6::Core Qt6::Network)
