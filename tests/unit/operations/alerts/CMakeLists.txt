qd_test(tst_alert_engine SOURCES tst_alert_engine.cpp LINKS qd_alerts qd_membership)
