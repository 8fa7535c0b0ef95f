qd_library(qd_etcd
    LINKS qd_base qd_store qd_http qd_grpc qd_kv Qt6::Core Qt6::Network
    # crypt(3) with bcrypt: what etcd keeps passwords with.
    crypt)
