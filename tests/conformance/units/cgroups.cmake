qd_python_test(conformance_cgroups SCRIPT cgroups.py TIMEOUT 120 LABEL conformance AREA units localcluster)
# The first run downloads Debian's kernel from the machine's apt sources. The guest has no network device.
qd_python_test(conformance_cgroup_v2 SCRIPT cgroup_v2.py TIMEOUT 600 COST 300 LABEL conformance AREA units localcluster
    FULL CPU_BOUND HOST_NETWORK)
