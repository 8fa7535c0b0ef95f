qd_library(qd_automations LINKS qd_operations qd_access qd_alerts qd_kube_server_engine qd_node_trash qd_nodeunits qd_saved_objects qd_systemd qd_unitfile)
qd_feature(service.h automations::start)
