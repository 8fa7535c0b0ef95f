qd_python_test(conformance_late_start SCRIPT late_start.py TIMEOUT 300 LABEL conformance AREA base)
