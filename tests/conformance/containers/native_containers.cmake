qd_python_test(conformance_native_containers SCRIPT native_containers.py TIMEOUT 400 COST 40 LABEL conformance AREA containers)
