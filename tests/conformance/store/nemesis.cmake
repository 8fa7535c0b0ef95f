# Real agents under kills, freezes, cut networks, full disks and failing syncs, while clients write; each act once. A long
# run: `nemesis.py --acts 1000 --seed S` (docs/testing.md).
qd_python_test(conformance_nemesis SCRIPT nemesis.py TIMEOUT 240 LABEL conformance AREA store)
qd_python_test(conformance_register_history SCRIPT register_history_test.py LABEL conformance AREA store)
# The worst moments one by one: around renames, without a network or a disk.
qd_python_test(conformance_failpoints SCRIPT failpoints.py TIMEOUT 180 LABEL conformance AREA store FULL)
qd_python_test(conformance_cut_off SCRIPT cut_off.py TIMEOUT 240 COST 60 LABEL conformance AREA store FULL)
