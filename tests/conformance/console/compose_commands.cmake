qd_python_test(conformance_compose_commands SCRIPT compose_commands.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
