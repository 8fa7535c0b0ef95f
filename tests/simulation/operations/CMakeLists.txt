# The objects are linked as they are, so that their definitions replace those marked QD_EFFECT.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
add_library(qd_operations_simulator OBJECT ${sources})
set_target_properties(qd_operations_simulator PROPERTIES AUTOMOC OFF)
target_link_libraries(qd_operations_simulator PUBLIC
    qd_addresses qd_alerts qd_automations qd_backup qd_deployments qd_encryption qd_ingress qd_trash qd_volumes
    qd_app_methods qd_fleet_methods qd_health qd_kube_controllers qd_kube_nodes qd_kube_registry qd_kube_scheduling)
qd_fast_build(qd_operations_simulator)

add_executable(qd-simulate-operations)
set_target_properties(qd-simulate-operations PROPERTIES AUTOMOC OFF)
target_link_libraries(qd-simulate-operations PRIVATE qd_operations_simulator)

set(options LABEL simulation AREA operations CPU_BOUND)
qd_add_test(NAME operations_simulation COMMAND qd-simulate-operations --sweep --sample 1 --seeds 8 ${options})
qd_add_test(NAME operations_simulation_sequences COMMAND qd-simulate-operations --workflows sequences --seeds 10 ${options})
qd_add_test(NAME operations_simulation_applications COMMAND qd-simulate-operations --workflows applications --seeds 20 ${options})
# A half-erased entry, a service created stopped, clock steps during a removal or a retry, restores that wait for a node,
# and tasks of renamed services.
foreach(seed 474 1731 20352 20877 20991 25037 25156 25646 25919 27673 40014 42216 50978 60024 60187)
    qd_add_test(NAME operations_simulation_applications_seed_${seed} COMMAND qd-simulate-operations --workflows applications
        --first ${seed} --seeds 1 ${options})
endforeach()
# A restore takes one of a pod's volumes to another node.
qd_add_test(NAME operations_simulation_seed_553 COMMAND qd-simulate-operations --first 553 --seeds 1 ${options})
# 49 seeds have every ordered pair of operations.
qd_add_test(NAME operations_simulation_planned COMMAND qd-simulate-operations --workflows planned --seeds 49 --no-faults ${options})
qd_add_test(NAME operations_simulation_planned_faults COMMAND qd-simulate-operations --workflows planned --seeds 490
    TIMEOUT 900 FULL ${options})
if(QD_SANITIZE) # all cases would take about an hour
    set(sample --sample 20)
endif()
qd_add_test(NAME operations_simulation_crashes COMMAND qd-simulate-operations --sweep ${sample} TIMEOUT 900 FULL ${options})
qd_add_test(NAME operations_simulation_drill COMMAND qd-simulate-operations --workflows drill --sweep ${sample} --seeds 100
    TIMEOUT 600 FULL ${options})
set(seeds $<IF:$<CONFIG:Release>,2500,100>)
if(CMAKE_BUILD_TYPE STREQUAL "Release") # fewer seeds do not reach every pair
    set(pairs --all-pairs)
endif()
foreach(first 0 2500 5000 7500)
    qd_add_test(NAME operations_simulation_seeds_${first} COMMAND qd-simulate-operations --first ${first} --seeds ${seeds}
        --failures 5 TIMEOUT 600 FULL ${options})
    qd_add_test(NAME operations_simulation_sequences_${first} COMMAND qd-simulate-operations --workflows sequences
        --first ${first} --seeds ${seeds} --failures 5 TIMEOUT 1800 FULL ${options})
    qd_add_test(NAME operations_simulation_applications_${first} COMMAND qd-simulate-operations --workflows applications
        --first ${first} --seeds ${seeds} --failures 5 ${pairs} TIMEOUT 3600 FULL ${options})
endforeach()

# The mutated sources come first, and the linker ignores the originals. An optimizer would have inlined those.
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    add_custom_command(OUTPUT mutated.cxx DEPFILE mutated.cxx.d DEPENDS mutants.py mutant_runner.py
        COMMAND ${QD_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants.py --write ${CMAKE_CURRENT_BINARY_DIR}/mutated.cxx)
    qd_program(qd-simulate-mutants SOURCES mutated.cxx LINKS qd_operations_simulator)
    target_link_options(qd-simulate-mutants PRIVATE LINKER:--allow-multiple-definition)
    qd_python_test(operations_simulation_mutants SCRIPT mutants.py TIMEOUT 600 FULL ${options})
    if(NOT QD_SANITIZE AND CMAKE_GENERATOR STREQUAL "Ninja")
        qd_python_test(operations_rule_mutants SCRIPT mutants.py ARGS --file ${CMAKE_CURRENT_SOURCE_DIR}/rules.txt
            TIMEOUT 900 FULL ${options})
    endif()
endif()
