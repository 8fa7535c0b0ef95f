qd_python_test(conformance_compose_docker SCRIPT compose_docker.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
