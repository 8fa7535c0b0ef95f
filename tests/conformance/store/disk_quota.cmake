qd_python_test(conformance_disk_quota SCRIPT disk_quota.py TIMEOUT 240 LABEL conformance AREA store FULL)
