qd_python_test(conformance_consent SCRIPT consent.py ARGS Commands TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
qd_python_test(gui_console_consent SCRIPT consent.py ARGS Window TIMEOUT 400 LABEL gui AREA console FULL)
