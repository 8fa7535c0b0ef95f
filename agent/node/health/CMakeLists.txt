qd_library(qd_health
    LINKS qd_health_rules qd_control qd_etcd qd_fleet qd_kube_core qd_kube_kinds qd_network qd_operations qd_systemd qd_volumes qd_workers)
