qd_python_test(conformance_balancer SCRIPT balancer.py TIMEOUT 120 COST 15 LABEL conformance AREA containers)
qd_python_test(conformance_balancer_cases SCRIPT balancer_cases.py TIMEOUT 400 COST 150 LABEL conformance AREA containers FULL)
