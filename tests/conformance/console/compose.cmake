qd_python_test(conformance_compose SCRIPT compose.py TIMEOUT 600 COST 60 LABEL conformance AREA cli pods FULL)
