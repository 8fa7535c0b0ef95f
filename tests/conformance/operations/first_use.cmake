qd_python_test(conformance_first_use SCRIPT first_use.py TIMEOUT 1200 COST 200 LABEL conformance AREA operations FULL)
