qd_library(qd_deployments LINKS qd_operations qd_automations qd_backup qd_deployment qd_ingress qd_kube_server qd_planning
    qd_trash qd_upgrade qd_volumes)
