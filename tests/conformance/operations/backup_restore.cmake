qd_python_test(conformance_backup_restore SCRIPT backup_restore.py TIMEOUT 1200 COST 300 LABEL conformance AREA operations FULL)
