qd_python_test(conformance_failover SCRIPT failover.py TIMEOUT 240 COST 65 LABEL conformance AREA fleet FULL)
