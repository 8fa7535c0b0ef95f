// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "network"
    title: qsTranslate("Workspaces", "Network")
    file: "NetworkWorkspace.qml"
    group: "network"
    glyph: "network"
    letter: "w"
    kinds: ["overlayNode"]
}
