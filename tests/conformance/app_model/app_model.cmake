qd_python_test(conformance_app_sequences SCRIPT app_sequences.py ARGS --seeds 1000 --minutes 5
    TIMEOUT 900 COST 360 LABEL conformance AREA pods cli CPU_BOUND FULL)
