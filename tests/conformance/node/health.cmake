qd_python_test(conformance_health SCRIPT health.py TIMEOUT 600 COST 60 LABEL conformance AREA pods)
