qd_python_test(conformance_kube_programs SCRIPT kube_programs.py TIMEOUT 900 COST 200 LABEL conformance AREA pods FULL)
