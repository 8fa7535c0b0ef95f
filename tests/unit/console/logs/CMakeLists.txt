qd_test(tst_log_order SOURCES tst_log_order.cpp LINKS qd_logs)
qd_test(tst_log_text SOURCES tst_log_text.cpp LINKS qd_logs qd_journal_reader)
qd_test(tst_cluster_log SOURCES tst_cluster_log.cpp LINKS qd_logs qd_cli qd_models qd_demo Qt6::Qml)
