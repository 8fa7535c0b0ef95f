qd_test(tst_control SOURCES memory_store.h tst_control.cpp LINKS qd_control qd_rpc qd_model)
qd_test(tst_local_rows SOURCES tst_local_rows.cpp LINKS qd_control qd_rpc qd_model)
qd_test(tst_disk_room SOURCES tst_disk_room.cpp LINKS qd_control)
