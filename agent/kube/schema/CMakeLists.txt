qd_library(qd_kube_schema LINKS qd_kube qd_kube_cel)
