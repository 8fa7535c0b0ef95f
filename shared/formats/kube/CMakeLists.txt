qd_library(qd_kube LINKS qd_base qd_yaml Qt6::Core)
