qd_python_test(conformance_kube_submounts SCRIPT kube_submounts.py TIMEOUT 180 COST 8 LABEL conformance AREA pods)
