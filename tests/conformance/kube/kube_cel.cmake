qd_python_test(conformance_kube_cel SCRIPT kube_cel.py TIMEOUT 240 LABEL conformance AREA pods)
qd_python_test(conformance_kube_cel_reference SCRIPT kube_cel_reference.py TIMEOUT 400 LABEL conformance AREA pods FULL)
