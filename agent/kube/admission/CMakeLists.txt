qd_library(qd_kube_admission LINKS qd_kube qd_routes Qt6::Network)
