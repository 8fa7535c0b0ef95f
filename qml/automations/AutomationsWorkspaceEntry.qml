// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

WorkspaceEntry {
    name: "automations"
    title: qsTr("Automations")
    file: "AutomationsWorkspace.qml"
    group: "tools"
    glyph: "clock"
    letter: "m"
    kinds: ["automation"]
}
