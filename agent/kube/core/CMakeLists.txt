qd_library(qd_kube_core LINKS qd_application qd_containers qd_http qd_network qd_kube qd_control qd_upgrade Qt6::Core Qt6::Network)
