qd_python_test(conformance_update_local SCRIPT update_local.py TIMEOUT 600 LABEL conformance AREA update localcluster)
