qd_python_test(gui_console_deploy_fields SCRIPT console_deploy.py ARGS Fields TIMEOUT 200 LABEL gui AREA pods console)
qd_python_test(gui_console_deploy SCRIPT console_deploy.py ARGS FirstScreen Deploying TIMEOUT 900 COST 120 LABEL gui AREA pods console FULL)
