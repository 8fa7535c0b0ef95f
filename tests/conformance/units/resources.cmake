qd_python_test(conformance_resources SCRIPT resources.py TIMEOUT 120 LABEL conformance AREA units HOST_CGROUPS)
