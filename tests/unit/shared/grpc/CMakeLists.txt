qd_test(tst_grpc SOURCES tst_grpc.cpp LINKS qd_grpc qd_etcd qd_replica)
