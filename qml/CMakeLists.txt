# The QML module `Quarterdeck`: every .qml file of the folders below, one folder a workspace or a layer of
# the look. A new file is picked up by itself. In the module all files stand side by side, so their names
# are unique; each imports `Quarterdeck` by name (see docs/architecture.md).
file(GLOB files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*.qml)
foreach(file ${files})
    cmake_path(GET file FILENAME name)
    set_source_files_properties(${file} PROPERTIES QT_RESOURCE_ALIAS ${name})
endforeach()
set_source_files_properties(theme/Theme.qml theme/IconPaths.qml theme/Format.qml PROPERTIES QT_QML_SINGLETON_TYPE TRUE)

file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/module.cpp CONTENT "// The module has QML files only; a library wants a source.\n")
qd_library(qd_qml ONLY_SOURCES SOURCES ${CMAKE_CURRENT_BINARY_DIR}/module.cpp
    LINKS qd_models qd_charts qd_items qd_terminal Qt6::Quick Qt6::QuickControls2)
# Compiling each view ahead of time is for those who start the program often; a debug build takes minutes less
# without it.
set(ahead_of_time "")
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    set(ahead_of_time NO_CACHEGEN)
endif()
# Generated C++ would call the private ABI of one Qt release. Another release ignores the byte code.
set_target_properties(qd_qml PROPERTIES QT_QMLCACHEGEN_ARGUMENTS --only-bytecode)
qt_add_qml_module(qd_qml URI Quarterdeck VERSION 1.0 RESOURCE_PREFIX /
    OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/qml-modules/Quarterdeck
    IMPORT_PATH ${CMAKE_BINARY_DIR}/qml-modules
    DEPENDENCIES QtQuick QtQuick.Controls.Basic QtQuick.Layouts QtQuick.Shapes QtQuick.Window QtQuick.Dialogs
                 QtQml.Models TARGET qd_models TARGET qd_charts TARGET qd_items TARGET qd_terminal
    ${ahead_of_time}
    QML_FILES ${files})
qd_fast_qml_plugin(qd_qml)
