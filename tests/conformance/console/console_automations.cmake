qd_python_test(gui_console_automations SCRIPT console_automations.py TIMEOUT 200 LABEL gui AREA operations console)
