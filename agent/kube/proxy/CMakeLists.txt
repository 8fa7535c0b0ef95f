qd_library(qd_kube_proxy LINKS qd_kube_core qd_network qd_firewall PkgConfig::CONNTRACK)
