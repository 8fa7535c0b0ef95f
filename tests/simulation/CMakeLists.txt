qd_library(qd_simulation ONLY_SOURCES
    SOURCES clients.cpp clients.h cluster.cpp cluster.h counters.cpp counters.h damage.cpp damage.h
            faulty.cpp faulty.h figure_eight.cpp figure_eight.h history.cpp history.h linearizability.cpp linearizability.h
            mutants.cpp mutants.h reshaping.cpp reshaping.h run.cpp run.h scheduler.h sim_clock.h sim_disk.cpp
            sim_disk.h sim_machine.cpp sim_machine.h sim_node.cpp sim_node.h violation.h watchers.cpp watchers.h
            witness.cpp witness.h v3_clients.cpp v3_clients.h
    LINKS qd_base qd_peer qd_raft qd_wal qd_store qd_replica Qt6::Core)

# Its sources declare conflicting aliases at namespace scope.
set_target_properties(qd_simulation PROPERTIES UNITY_BUILD OFF)

add_executable(qd_simulate main.cpp)
target_include_directories(qd_simulate PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(qd_simulate PRIVATE qd_simulation)
qd_fast_build(qd_simulate)
set_target_properties(qd_simulate PROPERTIES OUTPUT_NAME qd-simulate)

qd_test(tst_simulation SOURCES tst_simulation.cpp stories.h LINKS qd_simulation TIMEOUT 420 LABEL simulation)
qd_test(tst_simulation_mutants SOURCES tst_mutants.cpp LINKS qd_simulation TIMEOUT 300 LABEL simulation FULL)
qd_test(tst_simulation_recovery SOURCES tst_recovery.cpp stories.h LINKS qd_simulation TIMEOUT 240 LABEL simulation)
qd_test(tst_simulation_damage SOURCES tst_damage.cpp stories.h LINKS qd_simulation LABEL simulation)
qd_test(tst_simulation_clocks SOURCES tst_clocks.cpp stories.h LINKS qd_simulation LABEL simulation)
qd_test(tst_simulation_keep_alive SOURCES tst_keep_alive.cpp stories.h LINKS qd_simulation LABEL simulation)
qd_test(tst_simulation_full_log SOURCES tst_full_log.cpp LINKS qd_simulation LABEL simulation)
qd_test(tst_simulation_v3 SOURCES tst_v3.cpp stories.h LINKS qd_simulation LABEL simulation)
qd_test(tst_linearizability SOURCES tst_linearizability.cpp LINKS qd_simulation LABEL simulation)

# The seeds derive from a hash of the code under test: they change with the code, and a failure is reproducible.
# `./qd simulate --first new` tries new ones. A debug build has a lower minimum rate than a release build.
if(QD_SANITIZE)
    set(least_rate 0)
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
    set(least_rate 200000)
else()
    set(least_rate 120000)
endif()
set(simulate qd_simulate --first of:${CMAKE_SOURCE_DIR})
qd_add_test(NAME simulation_random COMMAND ${simulate} --seconds 10 LABEL simulation)
# The minimum rate is a time bound, so this run has the machine to itself.
qd_add_test(NAME simulation_random_long COMMAND ${simulate} --seconds 90 --jobs 2 --least-rate ${least_rate}
    TIMEOUT 300 LABEL simulation FULL SERIAL)
