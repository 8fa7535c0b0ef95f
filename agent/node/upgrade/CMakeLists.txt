qd_library(qd_node_upgrade
    LINKS qd_access qd_automations qd_ingress qd_kube_kinds qd_network qd_node_setup qd_operations qd_saved_objects
          qd_store_encryption qd_upgrade)
qd_feature(service.h upgrade::start)
