qd_test(tst_fleet_engine SOURCES engine_cluster.h tst_fleet_engine.cpp LINKS qd_fleet_engine)
qd_test(tst_fleet_placement SOURCES engine_cluster.h tst_fleet_placement.cpp LINKS qd_fleet_engine)
qd_test(tst_fleet_planner SOURCES engine_cluster.h plain_placement.h plain_rebalance.h tst_fleet_planner.cpp
        LINKS qd_fleet_engine TIMEOUT 180)
qd_test(tst_fleet_tasks SOURCES tasked_fleet.h tst_fleet_tasks.cpp LINKS qd_fleet_engine)
qd_test(tst_fleet_rollout SOURCES tasked_fleet.h tst_fleet_rollout.cpp LINKS qd_fleet_engine)
qd_test(tst_fleet_failover SOURCES tasked_fleet.h tst_fleet_failover.cpp LINKS qd_fleet_engine)
qd_test(tst_fleet_parts SOURCES tst_fleet_parts.cpp LINKS qd_fleet qd_replica)
qd_test(tst_fleet_service SOURCES fake_machine.h fleet_cluster.h fleet_node.h tst_fleet_service.cpp
    LINKS qd_fleet qd_replica TIMEOUT 120)
qd_test(tst_fleet_successors SOURCES fake_machine.h fleet_cluster.h fleet_node.h tst_fleet_successors.cpp
    LINKS qd_fleet qd_replica TIMEOUT 120)
qd_test(tst_single_instance SOURCES fake_machine.h fleet_node.h lease_simulation.h tst_single_instance.cpp
    LINKS qd_fleet qd_replica TIMEOUT 120)
qd_test(tst_kill_timer SOURCES tst_kill_timer.cpp LINKS qd_fleet)
qd_test(tst_fleet_api SOURCES fake_machine.h fleet_node.h tst_fleet_api.cpp
    LINKS qd_fleet_methods qd_control qd_replica TIMEOUT 120)
qd_test(tst_systemd1_backend SOURCES tst_systemd1_backend.cpp LINKS qd_fleet qd_units_bus)
qd_test(tst_fleet_v1 SOURCES fake_machine.h fleet_node.h tst_fleet_v1.cpp LINKS qd_fleet_http qd_replica)
qd_test(tst_fleet_changes SOURCES fake_machine.h fleet_node.h tst_fleet_changes.cpp LINKS qd_fleet_http qd_replica)
qd_test(tst_fleet_requests SOURCES fake_machine.h fleet_cluster.h fleet_node.h tst_fleet_requests.cpp
    LINKS qd_fleet qd_replica TIMEOUT 120)
qd_test(tst_fleet_exits SOURCES tst_fleet_exits.cpp LINKS qd_fleet_engine)
