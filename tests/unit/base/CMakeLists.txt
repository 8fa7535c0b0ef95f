qd_test(tst_base SOURCES tst_base.cpp LINKS qd_base)
qd_test(tst_task SOURCES tst_task.cpp LINKS qd_base)
qd_test(tst_file_descriptor SOURCES tst_file_descriptor.cpp LINKS qd_base)
qd_test(tst_user_text SOURCES tst_user_text.cpp LINKS qd_base)
