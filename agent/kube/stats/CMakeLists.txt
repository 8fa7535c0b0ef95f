qd_library(qd_kube_stats LINKS qd_kube_core qd_control qd_etcd qd_http qd_nativeruntime qd_rpc)
