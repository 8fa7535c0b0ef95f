qd_program(quarterdeckd COMPONENT agent SOURCES quarterdeckd/main.cpp LINKS qd_config qd_node qd_localcluster)
qd_program(quarterdeck-unitd COMPONENT agent SOURCES unitd/main.cpp LINKS qd_unitd)
qd_program(quarterdeck-cloudinit COMPONENT agent SOURCES cloudinit/main.cpp LINKS qd_cloudconfig)
qd_program(quarterdeck-update COMPONENT agent SOURCES update/main.cpp LINKS qd_update_tools)
qd_program(quarterdeck-balancer COMPONENT agent SOURCES balancer/main.cpp LINKS qd_balancer)

# The two programs without Qt stand beside the code that starts them.
add_dependencies(quarterdeckd quarterdeck-monitor)
add_dependencies(quarterdeck-unitd quarterdeck-keeper)
