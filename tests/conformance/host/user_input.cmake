# Files, arguments and terminals as users supply them.
qd_python_test(conformance_user_files SCRIPT user_files.py TIMEOUT 180 LABEL conformance AREA cloudconfig cli)
qd_python_test(conformance_user_input SCRIPT user_input.py TIMEOUT 240 LABEL conformance AREA cli update)
