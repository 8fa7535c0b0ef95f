qd_python_test(conformance_kube_workloads SCRIPT kube_workloads.py TIMEOUT 600 LABEL conformance AREA pods)
