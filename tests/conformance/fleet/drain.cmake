qd_python_test(conformance_drain SCRIPT drain.py TIMEOUT 240 LABEL conformance AREA fleet FULL)
