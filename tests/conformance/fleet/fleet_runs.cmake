qd_python_test(conformance_fleet_runs SCRIPT fleet_runs.py TIMEOUT 300 LABEL conformance AREA fleet FULL)
qd_python_test(conformance_fleet_storage SCRIPT fleet_storage.py TIMEOUT 300 LABEL conformance AREA fleet FULL)
qd_python_test(conformance_fleet_systemd SCRIPT fleet_systemd.py TIMEOUT 600 LABEL conformance AREA fleet FULL SERIAL)
