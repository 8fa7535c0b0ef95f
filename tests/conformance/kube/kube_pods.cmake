qd_python_test(conformance_kube_pods SCRIPT kube_pods.py TIMEOUT 600 COST 30 LABEL conformance AREA pods)
