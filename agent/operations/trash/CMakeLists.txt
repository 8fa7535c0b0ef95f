qd_library(qd_trash LINKS qd_operations qd_node_trash qd_saved_objects qd_volumes)
qd_feature(service.h trash::start)
