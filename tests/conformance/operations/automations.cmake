qd_python_test(conformance_automations SCRIPT automations.py TIMEOUT 600 COST 120 LABEL conformance AREA operations)
qd_python_test(conformance_automation_examples SCRIPT automation_examples.py TIMEOUT 600 COST 120 LABEL conformance AREA operations)
