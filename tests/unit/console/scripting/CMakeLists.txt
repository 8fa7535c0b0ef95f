qd_test(tst_scripting SOURCES tst_scripting.cpp LINKS qd_script_host)
# Starts the real program as the script's process.
qd_test(tst_script_process SOURCES tst_script_process.cpp LINKS qd_scripting qd_console_api qd_rpc qd_model TIMEOUT 120)
add_dependencies(tst_script_process qdctl)
