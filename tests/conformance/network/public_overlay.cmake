qd_python_test(conformance_public_overlay SCRIPT public_overlay.py TIMEOUT 180 LABEL conformance AREA upgrade)
