// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "overview"
    title: qsTranslate("Workspaces", "Overview")
    file: "OverviewWorkspace.qml"
    group: "overview"
    glyph: "overview"
    letter: "o"
}
