qd_python_test(conformance_node_tools SCRIPT node_tools.py ARGS NodeTools TIMEOUT 600 COST 30 LABEL conformance AREA containers
    FULL)
qd_python_test(conformance_node_tools_cluster SCRIPT node_tools.py ARGS AcrossNodes TIMEOUT 600 LABEL conformance AREA containers FULL)
