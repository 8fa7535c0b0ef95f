qd_python_test(conformance_app_points_data SCRIPT app_points.py ARGS Data TIMEOUT 900 COST 200 LABEL conformance AREA pods cli FULL)
qd_python_test(conformance_app_points_record SCRIPT app_points.py ARGS Record TIMEOUT 900 COST 200 LABEL conformance AREA pods cli FULL)
qd_python_test(conformance_app_points_combinations SCRIPT app_points.py ARGS Combinations TIMEOUT 900 COST 240
    LABEL conformance AREA pods cli FULL)
