qd_python_test(conformance_list_expiry SCRIPT list_expiry.py TIMEOUT 480 LABEL conformance AREA pods FULL)
