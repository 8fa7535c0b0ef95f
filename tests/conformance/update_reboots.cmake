qd_python_test(conformance_update_reboots AREA update SCRIPT update_reboots.py ARGS Reboots TIMEOUT 400 LABEL conformance)
qd_python_test(conformance_update_reboots_slow AREA update SCRIPT update_reboots.py ARGS SlowReboots TIMEOUT 400
               LABEL conformance FULL)
