# Only ./qd test --os windows runs these. The nodes are the Linux build of the same preset.
if(NOT WIN32)
    return()
endif()
qd_python_test(windows_scripts SCRIPT quickjs.py TIMEOUT 300 LABEL conformance AREA cli)
qd_program(qd-relay SOURCES relay.cpp LINKS qd_os Qt6::Network)
qd_python_test(windows_ssh SCRIPT ssh_and_console.py TIMEOUT 300 LABEL conformance AREA cli)
qd_python_test(windows_desktop SCRIPT desktop.py TIMEOUT 600 LABEL conformance AREA console)
qd_python_test(hosts_windows SCRIPT installed.py TIMEOUT 900 LABEL conformance FULL SERIAL HOST_NETWORK AREA hosts)
string(REGEX REPLACE "-windows$" "" linux_build ${CMAKE_BINARY_DIR})
set_tests_properties(windows_scripts windows_ssh windows_desktop hosts_windows
    PROPERTIES ENVIRONMENT_MODIFICATION QD_BUILD_DIR=set:${linux_build})
