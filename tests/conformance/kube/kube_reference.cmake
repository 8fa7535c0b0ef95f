qd_python_test(conformance_kube_reference SCRIPT kube_reference.py TIMEOUT 900 LABEL conformance AREA pods FULL)
