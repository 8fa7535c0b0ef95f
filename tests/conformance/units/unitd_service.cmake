qd_python_test(conformance_unitd_service AREA units SCRIPT unitd_service.py TIMEOUT 400 COST 20 LABEL conformance)
