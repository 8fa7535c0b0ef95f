qd_python_test(conformance_backup_instant SCRIPT backup_instant.py ARGS Instant TIMEOUT 600 LABEL conformance
    AREA operations)
qd_python_test(conformance_backup_obstacles SCRIPT backup_instant.py ARGS Obstacles TIMEOUT 900 LABEL conformance
    AREA operations FULL)
qd_python_test(conformance_backup_databases SCRIPT backup_databases.py TIMEOUT 2400 COST 500 LABEL conformance
    AREA operations FULL)
