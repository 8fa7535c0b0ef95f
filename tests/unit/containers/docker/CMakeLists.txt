qd_test(tst_docker SOURCES tst_docker.cpp LINKS qd_docker Qt6::Network)
