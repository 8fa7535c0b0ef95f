qd_python_test(conformance_kube_endpoints SCRIPT kube_endpoints.py TIMEOUT 600 COST 25 LABEL conformance AREA pods)
