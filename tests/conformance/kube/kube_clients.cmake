qd_python_test(conformance_kube_clients SCRIPT kube_clients.py TIMEOUT 240 LABEL conformance AREA pods FULL)
