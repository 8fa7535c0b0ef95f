qd_test(tst_update_order AREA pods console SOURCES tst_update_order.cpp LINKS qd_app_orders)
