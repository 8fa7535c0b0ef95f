qd_python_test(conformance_compose_instructions SCRIPT compose_instructions.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
