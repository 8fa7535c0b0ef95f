qd_test(tst_reboot_lock SOURCES tst_reboot_lock.cpp LINKS qd_update qd_replica qd_wal qd_store)
qd_test(tst_system_disk SOURCES tst_system_disk.cpp LINKS qd_update_disk)
