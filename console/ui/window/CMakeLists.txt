# The window's program: what stands between the command line and the QML module.
qd_library(qd_window
    LINKS qd_base qd_model qd_codec qd_security qd_session qd_capture qd_models qd_scripting qd_terminal qd_demo qd_qml Qt6::Quick Qt6::QuickControls2)
qd_program(quarterdeck COMPONENT console SOURCES main.cpp LINKS qd_window qd_qmlplugin qd_modelsplugin qd_chartsplugin qd_itemsplugin qd_terminalplugin)
# Each Debian release has another ABI of simdjson, so packaging/build.sh ships the one that was linked.
set_target_properties(quarterdeck PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/quarterdeck-console" WIN32_EXECUTABLE ON)

find_program(QD_LRELEASE lrelease HINTS ${QT6_INSTALL_PREFIX}/${QT6_INSTALL_BINS} /usr/lib/qt6/bin REQUIRED)
set(catalogue ${CMAKE_SOURCE_DIR}/resources/translations/zh_CN.po)
set(compiled ${CMAKE_CURRENT_BINARY_DIR}/zh_CN.qm)
add_custom_command(OUTPUT ${compiled} COMMAND ${QD_LRELEASE} -silent ${catalogue} -qm ${compiled} DEPENDS ${catalogue})
qt_add_resources(qd_window translations PREFIX /quarterdeck/translations BASE ${CMAKE_CURRENT_BINARY_DIR} FILES ${compiled})

file(GLOB scenes CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/qml/*/scenes.json)
qt_add_resources(qd_window scenes PREFIX /quarterdeck/scenes BASE ${CMAKE_SOURCE_DIR}/qml FILES ${scenes})

# The manual has the same place relative to the program in a build and in an installation.
find_program(QD_MKDOCS mkdocs HINTS /usr/bin REQUIRED)
set(manual ${CMAKE_BINARY_DIR}/share/doc/quarterdeck/manual)
file(GLOB_RECURSE pages CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/docs/*.md ${CMAKE_SOURCE_DIR}/docs/*.png
    ${CMAKE_SOURCE_DIR}/tools/manual/*.py ${CMAKE_SOURCE_DIR}/tools/manual/theme/*)
add_custom_command(OUTPUT ${manual}/index.html DEPENDS ${pages} ${CMAKE_SOURCE_DIR}/mkdocs.yml VERBATIM
    COMMAND env PYTHONDONTWRITEBYTECODE=1 ${QD_MKDOCS} build --quiet -f ${CMAKE_SOURCE_DIR}/mkdocs.yml -d ${manual})
add_custom_target(manual DEPENDS ${manual}/index.html)
add_dependencies(quarterdeck manual)
install(DIRECTORY ${manual} DESTINATION share/doc/quarterdeck COMPONENT console)
