qd_test(tst_reboot_admission AREA update SOURCES tst_reboot_admission.cpp LINKS qd_update_reboot)
