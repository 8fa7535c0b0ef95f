qd_library(qd_upgrade LINKS qd_application qd_base qd_deployment qd_kube qd_model qd_unitfile Qt6::Core)
