qd_python_test(conformance_pod_network SCRIPT pod_network.py TIMEOUT 400 LABEL conformance AREA pods)
qd_python_test(conformance_pod_network_setup SCRIPT pod_network_setup.py TIMEOUT 300 LABEL conformance AREA containers)
