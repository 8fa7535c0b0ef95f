qd_python_test(conformance_listeners SCRIPT listeners.py TIMEOUT 180 LABEL conformance AREA store)
qd_ubsan_suppress(conformance_listeners vptr:*)
