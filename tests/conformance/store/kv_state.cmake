qd_python_test(conformance_kv_state AREA store SCRIPT kv_state.py TIMEOUT 180 LABEL conformance)
