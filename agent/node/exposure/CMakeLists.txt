qd_library(qd_exposure LINKS qd_config qd_host_firewall qd_kube_proxy qd_mesh qd_operations)
qd_feature(service.h exposure::start)
