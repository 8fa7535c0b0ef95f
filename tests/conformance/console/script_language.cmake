qd_python_test(conformance_script_language SCRIPT script_language.py TIMEOUT 300 LABEL conformance AREA cli)
