qd_python_test(conformance_verify SCRIPT verify.py TIMEOUT 60 LABEL conformance AREA units)
