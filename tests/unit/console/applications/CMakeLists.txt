qd_test(tst_applications AREA pods console SOURCES tst_applications.cpp LINKS qd_models qd_app_orders)
qd_test(tst_application_timeline AREA pods console SOURCES tst_application_timeline.cpp LINKS qd_app_methods)
