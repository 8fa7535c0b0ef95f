qd_python_test(conformance_update_reboots AREA update SCRIPT update_reboots.py ARGS Reboots TIMEOUT 400 LABEL conformance)
qd_python_test(conformance_update_reboots_slow AREA update SCRIPT update_reboots.py ARGS SlowReboots TIMEOUT 400
               LABEL conformance FULL)
qd_python_test(conformance_update_reboots_own_network AREA update SCRIPT update_reboots.py ARGS TimerRecipe PodsMove
               TIMEOUT 400 LABEL conformance FULL)
qd_python_test(conformance_update_reboots_bare_pods AREA update SCRIPT update_reboots.py ARGS BarePodsHoldReboots
               TIMEOUT 400 LABEL conformance FULL)
