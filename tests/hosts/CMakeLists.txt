# Run by ./qd test --hosts. The first run downloads Debian roots and packages from the machine's apt sources.
function(qd_hosts_test name timeout)
    qd_python_test(hosts_${name} SCRIPT ${name}.py TIMEOUT ${timeout} LABEL conformance AREA hosts FULL SERIAL HOST_NETWORK)
endfunction()

qd_hosts_test(cluster 900)
qd_hosts_test(production 400)
qd_hosts_test(operations 1800)
qd_hosts_test(unattended 1200)
qd_hosts_test(automations 600)
qd_hosts_test(upgrade 1800) # the first run compiles the previous release
qd_hosts_test(lifecycle 1800)
qd_hosts_test(docker28 400)
qd_hosts_test(debian13 3600)
qd_hosts_test(tour 7200) # under emulation, each release takes a quarter of an hour
