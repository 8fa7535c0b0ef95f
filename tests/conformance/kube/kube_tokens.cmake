qd_python_test(conformance_kube_tokens SCRIPT kube_tokens.py TIMEOUT 600 COST 30 LABEL conformance AREA pods)
