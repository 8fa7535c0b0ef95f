qd_python_test(conformance_ingress SCRIPT ingress.py TIMEOUT 300 LABEL conformance AREA operations FULL)
qd_python_test(conformance_route_options SCRIPT route_options.py TIMEOUT 400 LABEL conformance AREA operations FULL)
qd_python_test(conformance_route_guarantees SCRIPT route_guarantees.py
    TIMEOUT 600 LABEL conformance AREA operations FULL)
qd_python_test(conformance_route_login SCRIPT route_login.py TIMEOUT 400 LABEL conformance AREA operations FULL)
qd_python_test(conformance_ingress_lifecycle SCRIPT ingress_lifecycle.py
    TIMEOUT 400 LABEL conformance AREA operations FULL)
qd_python_test(conformance_ingress_certificates SCRIPT ingress_certificates.py
    TIMEOUT 400 LABEL conformance AREA operations FULL)
