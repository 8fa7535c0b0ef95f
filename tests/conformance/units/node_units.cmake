# A node's own units from any node: the live rows, the jobs, verbs, what happens when the node is lost.
qd_python_test(conformance_node_units SCRIPT node_units.py TIMEOUT 240 LABEL conformance AREA units FULL)
