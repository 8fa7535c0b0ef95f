qd_python_test(conformance_keychain SCRIPT keychain.py TIMEOUT 120 LABEL conformance AREA cli console FULL)
qd_python_test(conformance_jump_host SCRIPT jump_host.py TIMEOUT 180 LABEL conformance AREA cli console FULL)
