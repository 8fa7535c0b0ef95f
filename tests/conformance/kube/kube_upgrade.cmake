qd_python_test(conformance_kube_upgrade SCRIPT kube_upgrade.py TIMEOUT 120 LABEL conformance AREA pods upgrade)
