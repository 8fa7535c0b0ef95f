qd_python_test(conformance_outside_addresses SCRIPT outside_addresses.py TIMEOUT 240 LABEL conformance AREA cli FULL)
