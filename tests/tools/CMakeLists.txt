qd_python_test(release_check_tool SCRIPT test_release_check.py TIMEOUT 120 AREA base)
