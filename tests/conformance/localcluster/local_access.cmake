qd_python_test(conformance_local_access SCRIPT local_access.py TIMEOUT 240 LABEL conformance AREA store)
qd_python_test(conformance_http_network SCRIPT http_network.py TIMEOUT 240 LABEL conformance AREA store)
qd_ubsan_suppress(conformance_http_network vptr:*)
