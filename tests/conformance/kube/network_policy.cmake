qd_python_test(conformance_network_policy SCRIPT network_policy.py ARGS Policy TIMEOUT 600 LABEL conformance AREA pods)
qd_python_test(conformance_network_policy_faults SCRIPT network_policy.py ARGS Faults TIMEOUT 600 LABEL conformance AREA pods FULL)
