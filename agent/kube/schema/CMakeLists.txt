qd_library(qd_kube_schema LINKS qd_kube)
