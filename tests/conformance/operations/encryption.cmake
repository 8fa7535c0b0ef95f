qd_python_test(conformance_encryption SCRIPT encryption.py TIMEOUT 400 COST 60 LABEL conformance AREA operations FULL)
qd_python_test(conformance_encryption_older SCRIPT encryption.py ARGS --older-releases TIMEOUT 400
    LABEL conformance AREA operations RELEASE a9b32cad FULL)
