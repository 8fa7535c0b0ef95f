# It has no C library, so the flags for hardening, sanitizers and profiling do not apply. The monitor embeds it.
set(CMAKE_CXX_FLAGS "")
set(CMAKE_EXE_LINKER_FLAGS "")
add_executable(qd-probe main.cpp)
target_include_directories(qd-probe PRIVATE ${CMAKE_SOURCE_DIR})
set_target_properties(qd-probe PROPERTIES
    AUTOMOC OFF POSITION_INDEPENDENT_CODE OFF INTERPROCEDURAL_OPTIMIZATION OFF
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
    COMPILE_OPTIONS "-Os;-Wall;-Wextra;-fno-builtin;-fno-exceptions;-fno-stack-protector;-fno-pie"
    LINK_OPTIONS "-static;-nostdlib;-s;LINKER:-z,noseparate-code,-z,noexecstack")
