qd_python_test(gui_console_applications_demo SCRIPT console_applications.py ARGS Demo TIMEOUT 200 LABEL gui AREA pods console)
qd_python_test(gui_console_applications SCRIPT console_applications.py ARGS Unused Live TIMEOUT 900 COST 90 LABEL gui AREA pods console FULL)
