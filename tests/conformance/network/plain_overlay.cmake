qd_python_test(conformance_plain_overlay SCRIPT plain_overlay.py TIMEOUT 400 LABEL conformance AREA upgrade)
