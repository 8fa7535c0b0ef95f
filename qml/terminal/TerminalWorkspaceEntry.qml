// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "terminal"
    title: qsTranslate("Workspaces", "Terminal")
    file: "TerminalWorkspace.qml"
    group: "tools"
    glyph: "terminal"
    shortcut: "Ctrl+9"
    letter: "t"
    kinds: ["shell"]
}
