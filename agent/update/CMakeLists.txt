qd_library(qd_update
    LINKS qd_base qd_model qd_codec qd_rpc qd_security qd_store qd_config Qt6::Core Qt6::Network)

file(GLOB modules CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(module ${modules})
    cmake_path(GET module PARENT_PATH directory)
    add_subdirectory(${directory})
endforeach()
