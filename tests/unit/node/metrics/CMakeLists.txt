qd_test(tst_metrics SOURCES tst_metrics.cpp LINKS qd_metrics)
