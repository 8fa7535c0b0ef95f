qd_python_test(conformance_exec_probes SCRIPT exec_probes.py TIMEOUT 480 COST 60 LABEL conformance AREA pods FULL)
