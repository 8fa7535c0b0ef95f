qd_python_test(conformance_definition SCRIPT definition.py ARGS Settings TIMEOUT 900 COST 90 LABEL conformance AREA pods cli FULL)
qd_python_test(gui_definition_pairs SCRIPT definition.py ARGS Pairs TIMEOUT 1800 COST 400 LABEL gui AREA pods console FULL)
