qd_python_test(conformance_states SCRIPT states.py ARGS OneServer TIMEOUT 400 LABEL conformance AREA operations)
qd_python_test(conformance_states_cluster SCRIPT states.py ARGS ThreeNodes TIMEOUT 1200 LABEL conformance AREA operations FULL)
