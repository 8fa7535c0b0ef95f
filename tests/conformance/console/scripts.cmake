qd_python_test(gui_scripts SCRIPT scripts.py TIMEOUT 600 COST 90 LABEL gui AREA console FULL)
