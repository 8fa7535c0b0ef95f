qd_test(tst_worker_policy SOURCES tst_worker_policy.cpp LINKS qd_workers qd_etcd)
qd_test(tst_worker_feed SOURCES tst_worker_feed.cpp LINKS qd_workers qd_replica TIMEOUT 120)
