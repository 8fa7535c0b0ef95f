qd_python_test(conformance_backup_files SCRIPT backup_files.py TIMEOUT 900 COST 200 LABEL conformance AREA operations FULL)
