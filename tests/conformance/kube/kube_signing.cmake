qd_python_test(conformance_kube_signing SCRIPT kube_signing.py TIMEOUT 300 LABEL conformance AREA pods)
