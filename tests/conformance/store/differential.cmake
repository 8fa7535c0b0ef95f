qd_python_test(conformance_differential SCRIPT differential.py TIMEOUT 400 COST 50 LABEL conformance AREA store FULL)
