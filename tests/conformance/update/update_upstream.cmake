qd_python_test(conformance_update_upstream SCRIPT update_upstream.py TIMEOUT 600 LABEL conformance AREA update FULL)
