qd_test(tst_compose AREA cli SOURCES tst_compose.cpp LINKS qd_compose)
