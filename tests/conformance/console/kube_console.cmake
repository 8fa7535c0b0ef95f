qd_python_test(gui_console_pods SCRIPT kube_console.py TIMEOUT 600 COST 40 LABEL gui AREA pods console)
qd_python_test(gui_console_kubernetes SCRIPT kube_console_real.py TIMEOUT 900 COST 90 LABEL gui AREA pods console FULL)
qd_python_test(gui_console_kinds SCRIPT kube_kinds.py TIMEOUT 600 COST 30 LABEL gui AREA pods console)
qd_python_test(gui_console_kubeconfig SCRIPT kube_sign_in.py TIMEOUT 300 LABEL gui AREA pods console)
