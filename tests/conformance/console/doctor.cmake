qd_python_test(conformance_doctor SCRIPT doctor.py TIMEOUT 400 LABEL conformance AREA cli containers)
