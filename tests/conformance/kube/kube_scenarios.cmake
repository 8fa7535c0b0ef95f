qd_python_test(conformance_kube_scenarios SCRIPT kube_scenarios.py TIMEOUT 600 LABEL conformance AREA pods FULL)
