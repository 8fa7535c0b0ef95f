qd_library(qd_kube_core LINKS qd_kube qd_store qd_control Qt6::Core Qt6::Network)
