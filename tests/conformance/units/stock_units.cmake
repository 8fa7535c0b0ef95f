qd_python_test(conformance_builtin_units SCRIPT builtin_units.py TIMEOUT 120 LABEL conformance AREA units)
qd_python_test(conformance_unit_file_input SCRIPT unit_file_input.py LABEL conformance AREA units)
qd_python_test(conformance_stock_units SCRIPT stock_units.py TIMEOUT 180 LABEL conformance AREA units fleet journal)
