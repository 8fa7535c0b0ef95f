qd_python_test(conformance_compose_files SCRIPT compose_files.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
