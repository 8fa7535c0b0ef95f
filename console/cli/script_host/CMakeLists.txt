qd_program(quarterdeck-script COMPONENT cli SOURCES main.cpp LINKS qd_script_host qd_cli)
add_dependencies(qdctl quarterdeck-script)
