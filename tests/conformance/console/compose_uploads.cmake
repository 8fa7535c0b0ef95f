qd_python_test(conformance_compose_uploads SCRIPT compose_uploads.py TIMEOUT 900 COST 90 LABEL conformance AREA cli pods FULL)
qd_python_test(conformance_compose_uploads_older SCRIPT compose_uploads.py ARGS --older-releases TIMEOUT 400
    LABEL conformance AREA cli pods RELEASE baea79e2 FULL)
