qd_python_test(conformance_worker_data SCRIPT worker_data.py TIMEOUT 600 COST 25 LABEL conformance AREA pods)
qd_python_test(conformance_worker_outages SCRIPT worker_outages.py TIMEOUT 900 LABEL conformance AREA fleet FULL)
