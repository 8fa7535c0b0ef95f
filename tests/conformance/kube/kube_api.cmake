qd_python_test(conformance_kube_api SCRIPT kube_api.py TIMEOUT 400 LABEL conformance AREA pods)
qd_python_test(conformance_kube_access SCRIPT kube_access.py TIMEOUT 400 LABEL conformance AREA pods)
qd_python_test(conformance_kube_rbac SCRIPT kube_rbac.py TIMEOUT 200 LABEL conformance AREA pods)
