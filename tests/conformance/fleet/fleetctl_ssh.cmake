qd_python_test(conformance_fleetctl_ssh SCRIPT fleetctl_ssh.py TIMEOUT 180 LABEL conformance AREA fleet cli)
