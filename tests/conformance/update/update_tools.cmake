qd_python_test(conformance_update_tools SCRIPT update_tools.py TIMEOUT 240 LABEL conformance AREA update)
