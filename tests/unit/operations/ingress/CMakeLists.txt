qd_test(tst_ingress AREA operations SOURCES tst_ingress.cpp LINKS qd_ingress)
qd_test(tst_route_options AREA operations SOURCES tst_route_options.cpp LINKS qd_ingress)
