qd_python_test(conformance_host_network_access SCRIPT host_network_access.py TIMEOUT 240 COST 20 LABEL conformance AREA pods FULL)
