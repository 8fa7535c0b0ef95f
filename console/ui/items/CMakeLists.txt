# Painted rows of tables and logs, and other Qt Quick items that are not charts.
qd_library(qd_items LINKS qd_logs qd_terminal Qt6::Core Qt6::Quick)
qd_qml_module(qd_items Items DEPENDENCIES QtQuick)
