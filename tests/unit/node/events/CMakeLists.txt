qd_test(tst_event_rules AREA base SOURCES tst_event_rules.cpp LINKS qd_events)
qd_test(tst_event_logs AREA base SOURCES tst_event_logs.cpp LINKS qd_events qd_control qd_replica qd_wal)
