# Without Qt: one instance runs for each container, and its start-up time is part of the container's.
qd_program(quarterdeck-monitor COMPONENT agent SOURCES main.cpp exec_command.cpp kill_session.cpp supervisor.cpp)
