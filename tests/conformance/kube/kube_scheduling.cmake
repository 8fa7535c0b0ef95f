qd_python_test(conformance_kube_scheduling SCRIPT kube_scheduling.py TIMEOUT 600 LABEL conformance AREA pods COST 60 FULL)
