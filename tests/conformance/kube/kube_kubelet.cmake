qd_python_test(conformance_kube_kubelet SCRIPT kube_kubelet.py TIMEOUT 900 COST 30 LABEL conformance AREA pods LOCK loop)
