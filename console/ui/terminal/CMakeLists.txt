# A shell on another machine in the window: what its screen holds (libvterm behind Screen), the way there (qd_ssh), and
# the item that paints it.
qd_library(qd_terminal
    LINKS qd_base qd_ssh qd_console_api qd_models Qt6::Core Qt6::Quick PkgConfig::VTERM)
qd_qml_module(qd_terminal Terminal DEPENDENCIES QtQuick Quarterdeck.Models)
