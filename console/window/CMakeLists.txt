# The window's program: what stands between the command line and the QML module.
qd_library(qd_window
    LINKS qd_base qd_model qd_codec qd_security qd_session qd_models qd_scripting qd_terminal qd_demo qd_qml Qt6::Quick Qt6::QuickControls2)
qd_program(quarterdeck COMPONENT console SOURCES main.cpp LINKS qd_window qd_qmlplugin qd_modelsplugin qd_chartsplugin qd_itemsplugin qd_terminalplugin)
