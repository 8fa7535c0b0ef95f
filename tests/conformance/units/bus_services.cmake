qd_python_test(conformance_bus_services SCRIPT bus_services.py TIMEOUT 120 LABEL conformance AREA units)
