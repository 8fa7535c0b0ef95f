qd_python_test(conformance_kube_recovery SCRIPT kube_recovery.py TIMEOUT 400 COST 10 LABEL conformance AREA pods)
