qd_python_test(conformance_update_engine SCRIPT update_engine.py TIMEOUT 300 LABEL conformance AREA update)
