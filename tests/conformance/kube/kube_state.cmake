qd_python_test(conformance_kube_state SCRIPT kube_state.py TIMEOUT 400 COST 50 LABEL conformance AREA pods)
