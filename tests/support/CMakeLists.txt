qd_library(qd_test_support ONLY_SOURCES SOURCES proof.cpp proof.h LINKS qd_base Qt6::Network Qt6::Test)
if(WIN32)
    target_sources(qd_test_support PRIVATE systems_windows.cpp)
endif()

# Loaded into agents by tests/support/bad_disk.py; never linked.
add_library(qd_bad_disk MODULE bad_disk.cpp)
target_compile_options(qd_bad_disk PRIVATE -fno-sanitize=all)
target_link_options(qd_bad_disk PRIVATE -fno-sanitize=all)
set_target_properties(qd_bad_disk PROPERTIES AUTOMOC OFF LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# main() of the merged test programs.
add_library(qd_test_main STATIC test_registry.cpp test_registry.h)
target_include_directories(qd_test_main PUBLIC ${CMAKE_SOURCE_DIR})
set_target_properties(qd_test_main PROPERTIES AUTOMOC OFF)
