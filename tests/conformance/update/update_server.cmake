qd_python_test(conformance_update_server SCRIPT update_server.py TIMEOUT 400 LABEL conformance AREA update)
