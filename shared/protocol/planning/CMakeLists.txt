qd_library(qd_planning LINKS qd_application qd_base qd_api qd_deployment qd_kube Qt6::Core)
