qd_python_test(conformance_compose_uploads SCRIPT compose_uploads.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
