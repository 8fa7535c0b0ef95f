qd_python_test(conformance_compose_settings SCRIPT compose_settings.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
qd_python_test(conformance_compose_settings_older SCRIPT compose_settings.py ARGS --older-releases TIMEOUT 400
    LABEL conformance AREA cli pods RELEASE d7ef3b7e FULL)
