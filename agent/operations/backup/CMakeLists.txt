qd_library(qd_backup
    LINKS qd_operations qd_access qd_automations qd_deployment qd_images qd_ingress qd_network qd_kube_kubelet qd_membership qd_replica qd_saved_objects qd_store_encryption qd_unitfile qd_update qd_update_server qd_volumes)
qd_feature(service.h backup::start)
