file(GLOB modules CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(module ${modules})
    cmake_path(GET module PARENT_PATH directory)
    add_subdirectory(${directory})
endforeach()

# At -O2, GCC 12 inlines sleepFor()'s callback here and warns about the unused error of a successful Result.
foreach(library core controllers proxy scheduling)
    target_compile_options(qd_kube_${library} PRIVATE $<$<CONFIG:Release>:-Wno-maybe-uninitialized>)
endforeach()
