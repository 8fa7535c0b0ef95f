qd_library(qd_policy
    LINKS qd_base qd_model qd_control qd_http qd_containers qd_nativeruntime qd_network qd_kube_core qd_kube_admission
          qd_kube_proxy qd_kube_schema qd_firewall)
