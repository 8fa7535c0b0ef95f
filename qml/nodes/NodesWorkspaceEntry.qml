// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

WorkspaceEntry {
    id: entry

    required property ConsoleSession session

    name: "nodes"
    title: qsTranslate("Workspaces", "Nodes")
    file: "NodesWorkspace.qml"
    group: "cluster"
    glyph: "nodes"
    shortcut: "Ctrl+1"
    letter: "n"
    kinds: ["node", "provision"]
    badge: entry.session.staleness.stale
           ? 0 : entry.session.nodes.total - entry.session.nodes.readyCount
}
