qd_python_test(conformance_app_points_data SCRIPT app_points.py ARGS Data TIMEOUT 900 COST 200 LABEL conformance AREA pods cli FULL)
qd_python_test(conformance_app_points_record SCRIPT app_points.py ARGS Record TIMEOUT 900 COST 200 LABEL conformance AREA pods cli FULL)
qd_python_test(conformance_app_points_combinations SCRIPT app_points.py ARGS Combinations TIMEOUT 900 COST 240
    LABEL conformance AREA pods cli FULL)
qd_python_test(conformance_app_points_previous SCRIPT app_points.py ARGS --older-releases EarlierClients TIMEOUT 600
    LABEL conformance AREA pods cli RELEASE 18136fac FULL)
qd_python_test(conformance_app_points_older SCRIPT app_points.py ARGS --older-releases FirstDeployingClients TIMEOUT 600
    LABEL conformance AREA pods cli RELEASE baea79e2 FULL)
qd_python_test(conformance_app_points_oldest SCRIPT app_points.py ARGS --older-releases ApplyingClients TIMEOUT 600
    LABEL conformance AREA pods cli RELEASE d7ef3b7e FULL)
