qd_python_test(conformance_overlay_network SCRIPT overlay_network.py TIMEOUT 400 COST 50 LABEL conformance AREA containers)
qd_python_test(conformance_overlay_outsiders SCRIPT overlay_outsiders.py TIMEOUT 400 LABEL conformance AREA containers)
qd_python_test(conformance_overlay_units SCRIPT overlay_units.py TIMEOUT 240 LABEL conformance AREA containers)
qd_python_test(conformance_overlay_lifecycle SCRIPT overlay_lifecycle.py TIMEOUT 900 LABEL conformance AREA containers FULL)
