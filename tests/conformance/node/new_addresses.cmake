qd_python_test(conformance_new_addresses SCRIPT new_addresses.py TIMEOUT 900 LABEL conformance AREA base FULL)
