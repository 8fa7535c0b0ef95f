qd_python_test(tidy SCRIPT tidy.py LABEL tidy)
qd_python_test(format SCRIPT format.py LABEL tidy)
qd_python_test(qmllint SCRIPT qmllint.py LABEL tidy)
qd_python_test(lint_tool SCRIPT test_lint.py TIMEOUT 120 LABEL tidy)
