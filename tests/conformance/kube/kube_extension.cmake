qd_python_test(conformance_kube_extension SCRIPT kube_extension.py TIMEOUT 240 LABEL conformance AREA pods)
