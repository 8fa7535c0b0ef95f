qd_python_test(conformance_etcd_v3 AREA store SCRIPT etcd_v3.py TIMEOUT 400 COST 15 LABEL conformance)
qd_python_test(conformance_etcd_v3_kubernetes AREA store SCRIPT etcd_v3_kubernetes.py TIMEOUT 900 COST 60 LABEL conformance FULL)
