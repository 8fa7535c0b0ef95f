qd_python_test(compatibility_stored_state SCRIPT stored_state.py TIMEOUT 120 LABEL conformance AREA compatibility)
qd_python_test(compatibility_old_qdctl SCRIPT old_qdctl.py TIMEOUT 300 LABEL conformance AREA compatibility upgrade
               RELEASE bd92175 FULL)
qd_python_test(compatibility_old_consoles SCRIPT old_consoles.py TIMEOUT 120 LABEL conformance AREA compatibility)
qd_python_test(compatibility_own_network SCRIPT own_network.py TIMEOUT 300 LABEL conformance AREA compatibility containers)
qd_python_test(compatibility_mixed_versions AREA compatibility update upgrade SCRIPT mixed_versions.py TIMEOUT 600
               LABEL conformance RELEASE bd92175 FULL)
qd_python_test(compatibility_stored_release AREA compatibility operations SCRIPT stored_release.py TIMEOUT 300
               LABEL conformance)
qd_python_test(compatibility_stored_data AREA compatibility operations SCRIPT stored_data.py TIMEOUT 300 LABEL conformance)
qd_python_test(compatibility_stored_v3 AREA compatibility SCRIPT stored_v3.py TIMEOUT 120 LABEL conformance)
qd_python_test(compatibility_mixed_v3 AREA compatibility upgrade SCRIPT mixed_v3.py TIMEOUT 600 LABEL conformance
               RELEASE bd92175 FULL)
qd_python_test(compatibility_mixed_feed AREA compatibility upgrade SCRIPT mixed_feed.py TIMEOUT 600 LABEL conformance
               RELEASE d7ef3b7e baea79e2 FULL)
qd_python_test(compatibility_stored_operations AREA compatibility operations SCRIPT stored_operations.py TIMEOUT 300
               LABEL conformance)
qd_python_test(compatibility_released_applications AREA compatibility upgrade SCRIPT released_applications.py
               TIMEOUT 400 LABEL gui RELEASE d7ef3b7e baea79e2 FULL)
qd_python_test(compatibility_released_scripts AREA compatibility upgrade SCRIPT released_scripts.py TIMEOUT 300
               LABEL conformance RELEASE d7ef3b7e FULL)
