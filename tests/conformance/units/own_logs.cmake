qd_python_test(conformance_own_logs SCRIPT own_logs.py TIMEOUT 120 LABEL conformance AREA units journal)
