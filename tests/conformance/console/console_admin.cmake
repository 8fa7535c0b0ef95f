qd_python_test(gui_console_admin SCRIPT console_admin.py TIMEOUT 400 LABEL gui AREA console FULL)
qd_python_test(gui_console_confined SCRIPT console_confined.py TIMEOUT 400 LABEL gui AREA console FULL)
