qd_python_test(conformance_kube_streams SCRIPT kube_streams.py TIMEOUT 600 LABEL conformance AREA pods)
