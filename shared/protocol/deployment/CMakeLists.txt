qd_library(qd_deployment LINKS qd_base qd_api qd_kube Qt6::Core)
