qd_python_test(conformance_sandbox SCRIPT sandbox.py TIMEOUT 120 LABEL conformance AREA units LOCK realtime)
qd_python_test(conformance_unusual_units SCRIPT unusual_units.py TIMEOUT 120 LABEL conformance AREA units)
qd_python_test(conformance_unit_filters SCRIPT unit_filters.py TIMEOUT 120 LABEL conformance AREA units)
qd_python_test(conformance_path_pairs SCRIPT path_pairs.py TIMEOUT 600 COST 40 LABEL conformance AREA units FULL)
