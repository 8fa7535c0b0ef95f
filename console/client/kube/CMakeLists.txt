qd_library(qd_kube_client
    LINKS qd_base qd_kube qd_http qd_websocket qd_session Qt6::Core Qt6::Network)
