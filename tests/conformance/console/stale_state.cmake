qd_python_test(conformance_stale_state SCRIPT stale_state.py TIMEOUT 400 COST 25 LABEL conformance AREA cli)
qd_python_test(conformance_stale_partition SCRIPT stale_partition.py TIMEOUT 240 COST 15 LABEL conformance AREA cli)
