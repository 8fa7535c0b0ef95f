// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "applications"
    title: qsTr("Applications")
    file: "ApplicationsWorkspace.qml"
    group: "applications"
    glyph: "container"
    letter: "y"
    needsAgent: false
    kinds: ["application", "deploy"]
}
