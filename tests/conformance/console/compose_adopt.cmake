qd_python_test(conformance_compose_adopt SCRIPT compose_adopt.py TIMEOUT 1200 COST 120 LABEL conformance AREA cli pods FULL)
