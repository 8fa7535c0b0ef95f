qd_library(qd_rolling_update LINKS qd_kube)
