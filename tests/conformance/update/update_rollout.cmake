qd_python_test(conformance_update_rollout SCRIPT update_rollout.py TIMEOUT 600 LABEL conformance AREA update)
