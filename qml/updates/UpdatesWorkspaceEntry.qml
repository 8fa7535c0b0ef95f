// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

WorkspaceEntry {
    id: entry

    required property ConsoleSession session

    name: "updates"
    title: qsTranslate("Workspaces", "Updates")
    file: "UpdatesWorkspace.qml"
    group: "cluster"
    glyph: "update"
    letter: "d"
    kinds: ["channel", "release", "updateGroup", "nodeUpdate"]
    badge: entry.session.staleness.stale
           ? 0 : Array.from(rollouts.groups).filter(group => group.state === "Halted").length

    UpdatesModel {
        id: rollouts

        session: entry.session
    }
}
