qd_library(qd_kube_admission LINKS qd_kube Qt6::Network)
