# The agent's settings: flags, environment and configuration files.
qd_library(qd_config
    LINKS qd_base qd_options qd_unitfile qd_yaml Qt6::Core Qt6::Network)
