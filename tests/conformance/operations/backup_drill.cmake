qd_python_test(conformance_backup_drill SCRIPT backup_drill.py TIMEOUT 1500 COST 400 LABEL conformance AREA operations FULL)
