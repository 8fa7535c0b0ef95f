# Declares libraries, QML modules and programs. Tests: QdTests.cmake. Link rules: layers.cmake.
include(${CMAKE_CURRENT_LIST_DIR}/layers.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/QdFastBuild.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/QdTests.cmake)

# Adds every directory below `root` that has a CMakeLists.txt.
function(qd_add_tree root)
    file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} ${root}/CMakeLists.txt)
    list(TRANSFORM files REPLACE "/CMakeLists.txt$" "")
    list(SORT files)
    foreach(directory ${files})
        add_subdirectory(${directory})
    endforeach()
endfunction()

# The sources of the current directory and of its subdirectories that have no CMakeLists.txt, except main.cpp.
function(_qd_directory_sources out)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp *.h)
    file(GLOB nested RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
    foreach(file ${nested})
        cmake_path(GET file PARENT_PATH directory)
        list(FILTER sources EXCLUDE REGEX "^${directory}/")
    endforeach()
    list(REMOVE_ITEM sources main.cpp)
    set(${out} ${sources} PARENT_SCOPE)
endfunction()

# qd_library(name LINKS library... [SOURCES generated...] [ONLY_SOURCES])
# A static library of the sources in the current directory; with ONLY_SOURCES, of those named.
# Every other library links qd_base, qd_async and qd_os without naming them.
function(qd_library name)
    cmake_parse_arguments(A "ONLY_SOURCES" "" "SOURCES;LINKS" ${ARGN})
    if(NOT name MATCHES "^qd_(base|async|os)$")
        list(APPEND A_LINKS qd_os)
    endif()
    set(sources "")
    if(NOT A_ONLY_SOURCES)
        _qd_directory_sources(sources)
    endif()
    add_library(${name} STATIC ${sources} ${A_SOURCES})
    # AUTOMOC does not notice a new header unless a file that it already knows has changed too.
    if(NOT sources STREQUAL "${QD_SOURCES_OF_${name}}")
        file(REMOVE ${CMAKE_CURRENT_BINARY_DIR}/${name}_autogen/timestamp)
        set(QD_SOURCES_OF_${name} "${sources}" CACHE INTERNAL "")
    endif()
    target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
    target_link_libraries(${name} PUBLIC tl::expected ${A_LINKS})
    set_property(TARGET ${name} PROPERTY QD_LINKS ${A_LINKS})
    set_property(GLOBAL APPEND PROPERTY QD_LIBRARIES ${name})
    qd_fast_build(${name})
endfunction()

# qd_qml_module(library Name DEPENDENCIES module...): exports the library's QML types as Quarterdeck.Name.
function(qd_qml_module library name)
    qt_add_qml_module(${library} URI Quarterdeck.${name} VERSION 1.0 RESOURCE_PREFIX /
        OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/qml-modules/Quarterdeck/${name} ${ARGN})
    qd_fast_qml_plugin(${library})
    # The generated registration includes each header by its file name alone.
    file(GLOB_RECURSE headers ${CMAKE_CURRENT_SOURCE_DIR}/*.h)
    list(TRANSFORM headers REPLACE "/[^/]+$" "")
    list(REMOVE_DUPLICATES headers)
    target_include_directories(${library} PRIVATE ${headers})
endfunction()

# qd_program(name SOURCES main.cpp LINKS library... [COMPONENT agent|cli|console])
# Only a program with a component is installed.
function(qd_program name)
    cmake_parse_arguments(A "" "COMPONENT" "SOURCES;LINKS" ${ARGN})
    add_executable(${name} ${A_SOURCES})
    set_target_properties(${name} PROPERTIES AUTOMOC OFF)
    target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
    target_link_libraries(${name} PRIVATE ${A_LINKS})
    if(A_LINKS)
        qd_fast_build(${name})
    endif()
    if(CMAKE_BUILD_TYPE STREQUAL "Debug")
        # Function names in crash reports. Qt's inline functions would replace those of a newer Qt.
        target_link_options(${name} PRIVATE "LINKER:--export-dynamic-symbol=_Z*N2qd*,--export-dynamic-symbol=_ZNK2qd*")
    endif()
    if(A_COMPONENT)
        install(TARGETS ${name} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT ${A_COMPONENT})
    endif()
endfunction()
