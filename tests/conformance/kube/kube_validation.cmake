qd_python_test(conformance_kube_validation SCRIPT kube_validation.py
    TIMEOUT 400 LABEL conformance AREA pods FULL CPU_BOUND)
