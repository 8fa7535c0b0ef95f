qd_test(tst_update_engine AREA update TIMEOUT 240 SOURCES tst_update_engine.cpp LINKS qd_update_client)
qd_test(tst_update_decisions AREA update SOURCES tst_update_decisions.cpp LINKS qd_update_client)
