// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

WorkspaceEntry {
    id: entry

    required property ConsoleSession session
    readonly property bool hasViews: extensionStatus.views.length > 0

    name: "script"
    title: qsTranslate("Workspaces", "Scripts")
    file: "ScriptWorkspace.qml"
    group: "tools"
    glyph: "script"
    shortcut: "Ctrl+5"
    letter: "s"
    kinds: ["script"]
    badge: extensionStatus.badge

    ExtensionStatus {
        id: extensionStatus

        extensions: entry.session.script.extensions
    }
}
