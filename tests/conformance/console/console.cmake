qd_python_test(gui_console SCRIPT console.py TIMEOUT 400 COST 60 LABEL gui AREA console)
qd_python_test(gui_pictures SCRIPT console_pictures.py TIMEOUT 1200 COST 800 LABEL gui AREA console FULL CPU_BOUND)
qd_python_test(gui_console_containers SCRIPT console_containers.py TIMEOUT 400 COST 40 LABEL gui AREA containers console FULL)
qd_python_test(gui_console_operations SCRIPT console_operations.py TIMEOUT 200 LABEL gui AREA operations console FULL)
