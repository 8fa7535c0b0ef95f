qd_python_test(conformance_isolation SCRIPT isolation.py TIMEOUT 1200 COST 150 LABEL conformance AREA cli pods FULL)
