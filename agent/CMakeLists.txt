# One folder a library; each declares itself with qd_library.
file(GLOB rooms CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(room ${rooms})
    cmake_path(GET room PARENT_PATH folder)
    add_subdirectory(${folder})
endforeach()

qd_program(quarterdeckd COMPONENT agent SOURCES main.cpp LINKS qd_config qd_node qd_localcluster)
add_dependencies(quarterdeckd quarterdeck-monitor) # which runs native containers
