qd_test(tst_access SOURCES tst_access.cpp LINKS qd_access)
qd_test(tst_worker_directory SOURCES tst_worker_directory.cpp LINKS qd_control qd_etcd qd_replica qd_wal)
