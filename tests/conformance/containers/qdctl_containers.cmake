qd_python_test(conformance_qdctl_containers SCRIPT qdctl_containers.py TIMEOUT 300 COST 50 LABEL conformance AREA containers cli
    FULL)
