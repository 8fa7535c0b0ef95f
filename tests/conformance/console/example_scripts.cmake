qd_python_test(conformance_example_scripts SCRIPT example_scripts.py TIMEOUT 180 LABEL conformance AREA cli FULL)
