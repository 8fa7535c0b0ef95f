# Consensus, disks and keys of real nodes. Units on them: units.cmake.
qd_python_test(conformance_replication SCRIPT replication.py TIMEOUT 300 COST 35 LABEL conformance AREA store)
qd_python_test(conformance_durability SCRIPT durability.py TIMEOUT 180 LABEL conformance AREA store)
qd_python_test(conformance_tls SCRIPT tls.py TIMEOUT 120 LABEL conformance AREA store)
qd_python_test(conformance_local SCRIPT local.py TIMEOUT 240 LABEL conformance AREA localcluster)
qd_python_test(conformance_roles SCRIPT roles.py TIMEOUT 180 LABEL conformance AREA store)
qd_python_test(conformance_loss SCRIPT loss.py TIMEOUT 240 COST 45 LABEL conformance AREA store FULL)
