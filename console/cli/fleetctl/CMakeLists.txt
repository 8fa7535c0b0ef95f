# fleetctl, word for word: commands, columns, messages and exit statuses of the original.
qd_library(qd_fleetctl
    LINKS qd_ssh qd_base qd_options qd_model qd_http qd_unitfile qd_codec qd_session qd_console_api Qt6::Core Qt6::Network)
