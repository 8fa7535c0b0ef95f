qd_library(qd_upgrade LINKS qd_application qd_base qd_kube Qt6::Core)
