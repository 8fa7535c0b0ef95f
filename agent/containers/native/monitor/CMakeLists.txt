# Without Qt: one instance runs for each container, and its start-up time is part of the container's.
qd_program(quarterdeck-monitor COMPONENT agent SOURCES main.cpp exec_command.cpp files_command.cpp kill_session.cpp
    supervisor.cpp ${CMAKE_SOURCE_DIR}/shared/formats/tree/tree.cpp)
# Each instance would otherwise have its own relocated pages of four libraries, and of their loader.
if(NOT QD_SANITIZE)
    target_link_options(quarterdeck-monitor PRIVATE -static-pie -Wl,--gc-sections)
endif()
