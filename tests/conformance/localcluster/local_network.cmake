qd_python_test(conformance_local_network SCRIPT local_network.py TIMEOUT 600 COST 40 LABEL conformance
               AREA containers localcluster)
