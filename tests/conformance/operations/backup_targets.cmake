qd_python_test(conformance_backup_targets SCRIPT backup_targets.py TIMEOUT 1200 COST 400 LABEL conformance AREA operations
    FULL)
