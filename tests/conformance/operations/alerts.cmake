qd_python_test(conformance_alerts SCRIPT alerts.py TIMEOUT 900 LABEL conformance AREA operations FULL)
