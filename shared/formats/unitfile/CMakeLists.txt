# The catalogue of options becomes a part of the library.
file(READ directives.txt QD_DIRECTIVES)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/directives.txt)
configure_file(directives_text.cpp.in directives_text.cpp @ONLY)
qd_library(qd_unitfile
    SOURCES ${CMAKE_CURRENT_BINARY_DIR}/directives_text.cpp
    LINKS qd_base Qt6::Core)
