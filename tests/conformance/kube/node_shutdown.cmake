qd_python_test(conformance_node_shutdown SCRIPT node_shutdown.py TIMEOUT 300 COST 40 LABEL conformance AREA pods FULL)
