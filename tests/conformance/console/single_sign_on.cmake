qd_python_test(gui_single_sign_on SCRIPT single_sign_on.py TIMEOUT 400 LABEL gui AREA console FULL)
