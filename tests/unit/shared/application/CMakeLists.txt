qd_test(tst_application_record AREA pods SOURCES tst_application_record.cpp LINKS qd_planning)
