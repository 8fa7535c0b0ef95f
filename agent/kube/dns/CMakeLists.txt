qd_library(qd_kube_dns LINKS qd_fleet qd_kube_core qd_kube_proxy qd_network Qt6::Network PkgConfig::LDNS)
