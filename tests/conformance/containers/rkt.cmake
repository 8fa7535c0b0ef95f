qd_python_test(conformance_rkt AREA containers SCRIPT rkt.py ARGS Rkt TIMEOUT 400 COST 30 LABEL conformance)
qd_python_test(conformance_rkt_more AREA containers SCRIPT rkt.py ARGS RktMore TIMEOUT 400 COST 30 LABEL conformance FULL)
