# Client-side operations shared by the window, qdctl and scripts.
qd_library(qd_console_api
    LINKS qd_base qd_model qd_codec qd_session qd_unitfile qd_health_rules Qt6::Core Qt6::Network)
