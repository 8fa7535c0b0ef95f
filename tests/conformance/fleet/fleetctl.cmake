qd_python_test(conformance_fleetctl SCRIPT fleetctl.py TIMEOUT 180 LABEL conformance AREA fleet cli)
