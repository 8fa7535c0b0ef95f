qd_python_test(conformance_compose_host SCRIPT compose_host.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
