qd_test(tst_backup AREA operations SOURCES tst_backup.cpp LINKS qd_backup)
qd_test(tst_backup_files AREA operations SOURCES tst_backup_files.cpp LINKS qd_backup)
qd_test(tst_backup_drill AREA operations SOURCES tst_backup_drill.cpp LINKS qd_backup)
