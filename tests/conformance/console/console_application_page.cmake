qd_python_test(gui_console_application_page_demo SCRIPT console_application_page.py ARGS Demo TIMEOUT 200 LABEL gui AREA pods console)
qd_python_test(gui_console_application_page SCRIPT console_application_page.py ARGS Live TIMEOUT 900 COST 120 LABEL gui AREA pods console FULL)
