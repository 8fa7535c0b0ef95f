# Selects the sources of the target system. shared/os/README.md explains the suffixes.

# Sources that only a node needs. tests/tidy/systems.py reads this list too.
set(QD_NODE_SOURCES
    "console/cli/automation/run_lease[.]"
    "console/cli/commands/automations/automation_host[.]"
    "shared/base/(crash_report|layer_stack|user_namespace)[.]"
    "shared/net/grpc/"
    "shared/net/http/(access|answer|blocking_exchange|change_reporter|client|connection|container_socket|local_listener)[.]"
    "shared/net/http/(parser|peer|poller|server|site_guard|socket_address|tcp_owner|tls_context|[a-z_]*stream)[.]"
    "shared/os/(cgroup|epoll_dispatcher|memory_budget|open_files|proc|program_pages|socket_owners)[.]"
    "shared/os/(mounts|remove_tree|socket_table|stop_signals|timer_queue)[.]")

# Removes other systems' sources from the list `variable`, whose paths are absolute or relative to the current directory.
function(qd_select_sources variable)
    if(CMAKE_SYSTEM_NAME STREQUAL "Windows")
        set(excluded "_(linux|macos|posix)[.](cpp|h)$" ${QD_NODE_SOURCES})
    elseif(CMAKE_SYSTEM_NAME STREQUAL "Darwin")
        set(excluded "_(linux|windows)[.](cpp|h)$" ${QD_NODE_SOURCES})
    else()
        set(excluded "_(generic|macos|windows)[.](cpp|h)$")
    endif()
    set(selected ${${variable}})
    foreach(source ${selected})
        foreach(pattern ${excluded})
            if("${CMAKE_CURRENT_SOURCE_DIR}/${source}" MATCHES "${pattern}")
                list(REMOVE_ITEM selected ${source})
            endif()
        endforeach()
    endforeach()
    set(${variable} ${selected} PARENT_SCOPE)
endfunction()
