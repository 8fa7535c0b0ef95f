# Run by ./qd test --hosts. The first run downloads Debian roots and packages from the machine's apt sources.
# qd_hosts_test(SCRIPT[_VARIANT] timeout [area...] [ARGS argument...])
function(qd_hosts_test name timeout)
    string(REGEX MATCH "^[^_]+" script ${name})
    qd_python_test(hosts_${name} SCRIPT ${script}.py TIMEOUT ${timeout} LABEL conformance FULL SERIAL HOST_NETWORK
        AREA hosts ${ARGN})
endfunction()

qd_hosts_test(cluster 900)
qd_hosts_test(production 400)
qd_hosts_test(operations 1800)
qd_hosts_test(unattended 1200)
qd_hosts_test(automations 600)
qd_hosts_test(upgrade_3c7ed355 600 upgrade ARGS From3c7ed355)
qd_hosts_test(upgrade_d7ef3b7e 600 upgrade ARGS Fromd7ef3b7e)
qd_hosts_test(lifecycle 1800)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64") # User-Mode Linux
    qd_hosts_test(replicated 3000 ARGS LifeCycle)
    qd_hosts_test(replicated_faults 6000 ARGS Faults)
endif()
qd_hosts_test(docker28 400)
qd_hosts_test(debian13 3600)
qd_hosts_test(tour 900 ARGS Native)
qd_hosts_test(tour_emulated 3600 ARGS Emulated)
