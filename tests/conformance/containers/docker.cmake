# The real Docker engine on nodes with their own network.
qd_python_test(conformance_docker SCRIPT docker.py TIMEOUT 600 COST 60 LABEL conformance AREA containers)
qd_python_test(conformance_docker_scenarios SCRIPT docker_scenarios.py TIMEOUT 900 COST 120 LABEL conformance
    AREA containers FULL)
qd_python_test(conformance_case_one_docker SCRIPT case_one_docker.py TIMEOUT 900 COST 120 LABEL conformance
    AREA containers FULL)
qd_python_test(conformance_docker_installed SCRIPT docker_installed.py TIMEOUT 900 COST 40 LABEL conformance
    AREA containers FULL)
