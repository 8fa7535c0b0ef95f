qd_python_test(conformance_compose_data SCRIPT compose_data.py TIMEOUT 900 COST 120 LABEL conformance AREA cli pods FULL)
