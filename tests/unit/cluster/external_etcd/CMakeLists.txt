qd_test(tst_log_state AREA store SOURCES tst_log_state.cpp LINKS qd_externalstore)
qd_test(tst_etcd_monitor AREA store SOURCES tst_etcd_monitor.cpp LINKS qd_externalstore)
