qd_test(tst_rpc SOURCES tst_rpc.cpp small_cluster.h LINKS qd_rpc qd_model)
