qd_python_test(conformance_compose_strict SCRIPT compose_strict.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
