qd_python_test(conformance_compose_settings SCRIPT compose_settings.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
