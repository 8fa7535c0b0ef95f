qd_python_test(conformance_units SCRIPT units.py TIMEOUT 300 LABEL conformance AREA units fleet)
qd_python_test(conformance_systemd_nodes SCRIPT systemd_nodes.py TIMEOUT 240 COST 45 LABEL conformance AREA units fleet
    FULL)
qd_python_test(conformance_shipped_units SCRIPT shipped_units.py TIMEOUT 120 LABEL conformance AREA units LOCK swap loop)
