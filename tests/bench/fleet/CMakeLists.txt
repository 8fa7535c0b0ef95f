qd_program(qd-bench-fleet
    SOURCES main.cpp at_rest.cpp at_rest.h invented.cpp invented.h placing.cpp placing.h table.cpp table.h
    LINKS qd_fleet qd_replica qd_fleet_engine)
qd_add_test(NAME bench_fleet COMMAND qd-bench-fleet --nodes 200,1000 --rest 1 TIMEOUT 60 LABEL bench)
