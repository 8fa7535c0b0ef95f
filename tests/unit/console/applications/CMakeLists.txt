qd_test(tst_applications AREA pods console SOURCES tst_applications.cpp LINKS qd_models qd_deploy)
