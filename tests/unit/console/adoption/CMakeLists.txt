qd_test(tst_adoption AREA cli SOURCES tst_adoption.cpp LINKS qd_adoption)
