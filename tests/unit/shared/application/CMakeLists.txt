qd_test(tst_application_record AREA pods SOURCES tst_application_record.cpp LINKS qd_planning)
qd_test(tst_databases AREA pods SOURCES tst_databases.cpp LINKS qd_planning)
