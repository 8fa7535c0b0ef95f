qd_python_test(conformance_kube_older_clients SCRIPT kube_older_clients.py TIMEOUT 300 COST 10 LABEL conformance AREA pods)
