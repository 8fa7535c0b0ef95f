qd_library(qd_kube_nodes LINKS qd_kube_core qd_fleet)
