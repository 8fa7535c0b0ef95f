qd_library(qd_app_orders LINKS qd_base qd_api qd_compose qd_deployment qd_kube qd_kube_client qd_planning qd_session Qt6::Core)
