qd_test(tst_backup_copy AREA operations SOURCES tst_backup_copy.cpp LINKS qd_backup)
