qd_python_test(conformance_kube_node SCRIPT kube_node.py TIMEOUT 900 LABEL conformance AREA pods FULL)
