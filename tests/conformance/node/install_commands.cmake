qd_python_test(conformance_install_commands SCRIPT install_commands.py TIMEOUT 120 LABEL conformance AREA packaging)
