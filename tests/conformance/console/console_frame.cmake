qd_python_test(gui_console_frame SCRIPT console_frame.py TIMEOUT 400 LABEL gui AREA console FULL)
