qd_python_test(conformance_missing_controllers SCRIPT missing_controllers.py TIMEOUT 300 LABEL conformance
               AREA containers kube)
