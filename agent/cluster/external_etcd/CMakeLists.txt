# The store on an external etcd v3 cluster, and the migration to it.
qd_library(qd_externalstore
    LINKS qd_base qd_config qd_control qd_grpc qd_http qd_kv qd_membership qd_model qd_replica qd_rpc qd_store
          Qt6::Core Qt6::Network)
