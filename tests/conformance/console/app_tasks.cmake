qd_python_test(conformance_app_tasks SCRIPT app_tasks.py ARGS Tasks TIMEOUT 1200 COST 200 LABEL conformance AREA pods console FULL)
