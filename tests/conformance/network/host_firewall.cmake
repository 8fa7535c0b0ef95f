qd_python_test(conformance_host_firewall SCRIPT host_firewall.py TIMEOUT 300 LABEL conformance AREA containers FULL)
