qd_test(tst_model SOURCES tst_model.cpp LINKS qd_model)
qd_test(tst_quorum_tracker SOURCES tst_quorum_tracker.cpp LINKS qd_model)
