qd_library(qd_kube_cel LINKS qd_kube)
