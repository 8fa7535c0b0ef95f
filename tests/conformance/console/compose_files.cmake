qd_python_test(conformance_compose_files SCRIPT compose_files.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
qd_python_test(conformance_compose_files_older SCRIPT compose_files.py ARGS --older-releases TIMEOUT 400
    LABEL conformance AREA cli pods RELEASE d7ef3b7e FULL)
