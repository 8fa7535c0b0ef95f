// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "services"
    title: qsTranslate("Workspaces", "Discovery")
    file: "ServicesWorkspace.qml"
    group: "network"
    glyph: "pulse"
    shortcut: "Ctrl+8"
    letter: "v"
}
