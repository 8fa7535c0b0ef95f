qd_library(qd_kube_dns LINKS qd_kube_core)
