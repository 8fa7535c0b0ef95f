qd_python_test(conformance_control_api SCRIPT control_api.py LABEL conformance AREA base cli)
