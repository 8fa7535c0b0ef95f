// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "services"
    title: qsTranslate("Workspaces", "Services")
    file: "ServicesWorkspace.qml"
    group: "data"
    glyph: "pulse"
    shortcut: "Ctrl+8"
    letter: "v"
}
