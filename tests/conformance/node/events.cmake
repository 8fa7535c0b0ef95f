qd_python_test(conformance_events SCRIPT events.py TIMEOUT 240 LABEL conformance AREA base cli)
