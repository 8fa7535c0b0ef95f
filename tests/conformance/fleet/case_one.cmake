# The case of the services with sidekicks (AK-1 to AK-5): resources/units/sidekick on real agents.
qd_python_test(conformance_case_one SCRIPT case_one.py TIMEOUT 180 COST 55 LABEL conformance AREA fleet FULL)
