qd_python_test(conformance_takeover SCRIPT takeover.py TIMEOUT 120 LABEL conformance AREA units FULL)
