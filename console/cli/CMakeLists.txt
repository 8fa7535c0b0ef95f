# The list of commands is generated from the sources in commands/.
file(GLOB commands CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/commands/*/*.cpp)
set(command_list ${CMAKE_CURRENT_BINARY_DIR}/command_list.cxx)
add_custom_command(OUTPUT ${command_list} DEPENDS ${commands} list_commands.cmake VERBATIM
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${command_list} -DCMAKE_SYSTEM_NAME=${CMAKE_SYSTEM_NAME}
        -P ${CMAKE_CURRENT_SOURCE_DIR}/list_commands.cmake)
qd_library(qd_cli SOURCES ${command_list}
    LINKS qd_adoption qd_app_methods qd_base qd_options qd_model qd_codec qd_session qd_console_api qd_scripting qd_journal_format qd_logs qd_fleetctl qd_http Qt6::Core Qt6::Network
            qd_unitfile qd_kube_client qd_compose qd_app_transfers qd_app_sources qd_app_orders qd_capture qd_doctor qd_trace_format qd_rolling_update
            qd_butane qd_container_files qd_provision qd_upgrade_check qd_users qd_line_editor)
qd_program(qdctl COMPONENT cli SOURCES main.cpp LINKS qd_cli)
