qd_python_test(conformance_confinement SCRIPT confinement.py TIMEOUT 480 COST 40 LABEL conformance AREA containers pods FULL)
