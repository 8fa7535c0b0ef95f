// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

WorkspaceEntry {
    id: entry

    required property ConsoleSession session

    name: "pods"
    title: qsTranslate("Workspaces", "Kubernetes")
    file: "PodsWorkspace.qml"
    group: "workloads"
    glyph: "pod"
    shortcut: "Ctrl+Shift+P"
    letter: "p"
    needsAgent: false
    kinds: ["kube"]
    badge: entry.session.staleness.stale ? 0 : Math.max(0, failingPods.count)

    FailingPods {
        id: failingPods

        session: entry.session
        active: true
    }
}
