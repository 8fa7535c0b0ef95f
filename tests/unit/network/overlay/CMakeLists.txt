qd_test(tst_overlay_engine AREA containers SOURCES tst_overlay_engine.cpp LINKS qd_network)
