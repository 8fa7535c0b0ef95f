qd_python_test(conformance_node_removal AREA pods SCRIPT node_removal.py TIMEOUT 500 COST 40 LABEL conformance FULL)
