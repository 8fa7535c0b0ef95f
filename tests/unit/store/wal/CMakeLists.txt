qd_test(tst_wal SOURCES tst_wal.cpp LINKS qd_wal)
