qd_library(qd_scripting
    LINKS qd_base qd_http qd_session qd_console_api qd_kube_client qd_logs Qt6::Core Qt6::Network Qt6::Qml)
