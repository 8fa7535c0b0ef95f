qd_python_test(gui_console_upgrade SCRIPT console_upgrade.py TIMEOUT 240 LABEL gui AREA console upgrade)
