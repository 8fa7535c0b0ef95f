qd_python_test(conformance_kube_csi SCRIPT kube_csi.py TIMEOUT 600 COST 40 LABEL conformance AREA pods)
