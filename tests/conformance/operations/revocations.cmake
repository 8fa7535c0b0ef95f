qd_python_test(conformance_revocations SCRIPT revocations.py TIMEOUT 300 LABEL conformance AREA operations FULL)
