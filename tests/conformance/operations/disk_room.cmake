qd_python_test(conformance_disk_room SCRIPT disk_room.py ARGS Uploads TIMEOUT 300 LABEL conformance AREA operations)
qd_python_test(conformance_disk_room_full SCRIPT disk_room.py ARGS Work UnusedImages FirstDeletion Full TIMEOUT 900 LABEL conformance AREA operations FULL)
