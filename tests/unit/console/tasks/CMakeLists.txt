qd_test(tst_app_tasks AREA pods console SOURCES tst_app_tasks.cpp LINKS qd_cli)
