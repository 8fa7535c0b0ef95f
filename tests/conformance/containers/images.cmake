qd_python_test(conformance_image_import SCRIPT image_import.py TIMEOUT 400 COST 20 LABEL conformance AREA containers)
qd_python_test(conformance_image_pull SCRIPT image_pull.py TIMEOUT 400 COST 20 LABEL conformance AREA containers)
qd_python_test(conformance_image_cluster SCRIPT image_cluster.py TIMEOUT 400 COST 30 LABEL conformance AREA containers
    FULL)
qd_python_test(conformance_image_layers SCRIPT image_layers.py TIMEOUT 400 COST 20 LABEL conformance AREA containers FULL)
qd_python_test(conformance_image_unpacking SCRIPT image_unpacking.py TIMEOUT 600 COST 40 LABEL conformance AREA containers
    FULL)
