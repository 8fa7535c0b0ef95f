qd_python_test(gui_console_workload_tools SCRIPT workload_tools.py TIMEOUT 600 COST 40 LABEL gui AREA pods console FULL)
