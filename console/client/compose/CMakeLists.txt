qd_library(qd_compose LINKS qd_base qd_kube qd_options qd_routes qd_yaml Qt6::Core)
