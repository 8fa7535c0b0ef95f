qd_python_test(conformance_test_runner SCRIPT test_runner.py LABEL conformance AREA base FULL)
