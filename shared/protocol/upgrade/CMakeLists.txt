qd_library(qd_upgrade LINKS qd_application qd_base qd_kube qd_unitfile Qt6::Core)
