qd_python_test(conformance_kube_control_loops SCRIPT kube_control_loops.py TIMEOUT 600 LABEL conformance AREA pods FULL)
