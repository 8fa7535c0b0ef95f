qd_python_test(conformance_trash SCRIPT trash.py ARGS Mistakes TIMEOUT 600 LABEL conformance AREA operations)
qd_python_test(conformance_trash_faults SCRIPT trash.py ARGS Faults Tools TIMEOUT 900 LABEL conformance AREA operations FULL)
