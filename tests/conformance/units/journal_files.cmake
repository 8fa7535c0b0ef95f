qd_python_test(conformance_journal_files SCRIPT journal_files.py TIMEOUT 120 COST 20 LABEL conformance AREA units journal
    FULL)
