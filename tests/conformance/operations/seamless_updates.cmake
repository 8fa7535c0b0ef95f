qd_python_test(conformance_seamless_updates SCRIPT seamless_updates.py
    TIMEOUT 900 COST 240 LABEL conformance AREA operations pods FULL SERIAL)
