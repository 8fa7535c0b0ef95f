# Painted charts: the software renderer shows no geometry nodes, and shapes have rough edges on a
# screen without multisampling; a painted item is smooth in both.
qd_library(qd_charts
    LINKS qd_items qd_models Qt6::Core Qt6::Quick)
qd_qml_module(qd_charts Charts DEPENDENCIES QtQuick)
