qd_test(tst_omaha AREA update SOURCES tst_omaha.cpp LINKS qd_update_omaha)
qd_test(tst_rollout_policy AREA update SOURCES tst_rollout_policy.cpp LINKS qd_update_server)
qd_test(tst_payload AREA update SOURCES tst_payload.cpp LINKS qd_update_server)
qd_test(tst_site AREA update SOURCES tst_site.cpp LINKS qd_update_server)
