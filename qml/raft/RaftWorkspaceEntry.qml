// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

WorkspaceEntry {
    id: entry

    required property ConsoleSession session

    name: "raft"
    title: qsTranslate("Workspaces", "Raft")
    file: "RaftWorkspace.qml"
    group: "cluster"
    glyph: "raft"
    shortcut: "Ctrl+3"
    letter: "r"
    kinds: ["member"]
    badge: Object.keys(entry.session.raft.leader).length === 0
           && entry.session.raft.total > 0 ? 1 : 0
}
