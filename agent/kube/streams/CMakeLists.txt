qd_library(qd_kube_streams LINKS qd_kube_streams_engine qd_kube_core qd_containers qd_http)

add_subdirectory(engine)
