qd_test(tst_update_settings AREA update SOURCES tst_update_settings.cpp LINKS qd_update_settings)
