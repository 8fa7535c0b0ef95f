qd_test(tst_control SOURCES memory_store.h tst_control.cpp LINKS qd_control qd_rpc qd_model)
