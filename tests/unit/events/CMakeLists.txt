qd_test(tst_event_rules SOURCES tst_event_rules.cpp LINKS qd_events AREA base)
qd_test(tst_event_logs SOURCES tst_event_logs.cpp LINKS qd_events qd_control qd_replica qd_wal AREA base)
