qd_library(qd_kube_nodes LINKS qd_kube_core qd_kube_nodes_engine qd_fleet qd_network)

add_subdirectory(engine)
