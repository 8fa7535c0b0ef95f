# Disks of 64 MiB that fill up.
qd_python_test(conformance_full_disk SCRIPT full_disk.py TIMEOUT 180 LABEL conformance AREA store)
qd_python_test(conformance_full_disk_files SCRIPT full_disk_files.py TIMEOUT 120 LABEL conformance AREA base)
