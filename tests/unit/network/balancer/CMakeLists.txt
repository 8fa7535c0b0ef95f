qd_test(tst_balancer AREA containers SOURCES tst_balancer.cpp LINKS qd_balancer)
