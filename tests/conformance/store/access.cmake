# Certificates: listing, revocation, renewal and CA rotation.
qd_python_test(conformance_access SCRIPT access.py TIMEOUT 300 COST 30 LABEL conformance AREA store)
qd_python_test(conformance_access_nodes SCRIPT access_nodes.py TIMEOUT 240 COST 15 LABEL conformance AREA store)
