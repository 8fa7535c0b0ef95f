qd_python_test(conformance_kube_defaults SCRIPT kube_defaults.py TIMEOUT 120 LABEL conformance AREA pods)
