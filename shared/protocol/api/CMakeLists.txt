# The declarations of the control protocol. The catalog is generated from the headers in methods/.
file(GLOB headers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/methods/*.h)
set(declarations ${CMAKE_CURRENT_BINARY_DIR}/declarations.cxx)
add_custom_command(OUTPUT ${declarations} DEPENDS ${headers} list_declarations.cmake VERBATIM
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${declarations} -P ${CMAKE_CURRENT_SOURCE_DIR}/list_declarations.cmake)
qd_library(qd_api SOURCES ${declarations} LINKS qd_base qd_codec qd_kube qd_model Qt6::Core)
qd_program(qd-generate SOURCES main.cpp LINKS qd_api)
