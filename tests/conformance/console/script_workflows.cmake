qd_python_test(conformance_script_workflows SCRIPT script_workflows.py ARGS Workflows TIMEOUT 300 LABEL conformance AREA cli pods)
qd_python_test(conformance_script_revisions SCRIPT script_workflows.py ARGS Revisions TIMEOUT 300 LABEL conformance AREA cli pods FULL)
qd_python_test(conformance_script_helm SCRIPT script_workflows.py ARGS Helm TIMEOUT 300 LABEL conformance AREA cli pods FULL)
