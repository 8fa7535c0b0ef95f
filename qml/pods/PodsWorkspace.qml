// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Kubernetes workloads.
Workspace {
    id: workspace

    function focusFilter(): bool {
        return view.focusFilter();
    }
    function reveal(kind: string, key: string, node: string): void {
        view.reveal(key);
    }

    title: qsTr("Kubernetes")
    mainTable: view.table
    keyHelp: [
        { "keys": "[, ]", "what": qsTr("Previous or next section") },
        { "keys": "1 … 5", "what": qsTr("Overview, YAML, logs, shell, files") },
        { "keys": "F", "what": qsTr("Expand the details, or restore the list") },
        { "keys": "Ctrl Enter", "what": qsTr("Review the changes in the editor") }
    ]
    commands: [
        Command {
            text: qsTr("New manifest")
            glyph: "plus"
            shortcut: "N"
            enabled: view.mayCreate
            onTriggered: view.newManifest()
        },
        Command {
            text: qsTr("Open manifest file…")
            glyph: "open"
            shortcut: "Ctrl+O"
            enabled: view.mayCreate
            onTriggered: view.chooseManifest()
        },
        Command {
            text: qsTr("Choose a kind…")
            glyph: "search"
            shortcut: "A"
            enabled: !view.editing
            onTriggered: view.chooseKind()
        },
        Command {
            text: qsTr("Open kubeconfig…")
            glyph: "folder"
            shortcut: "O"
            enabled: !view.editing
            onTriggered: view.chooseKubeconfig()
        }
    ]

    PodsView {
        id: view

        anchors.fill: parent
        session: workspace.session
        focus: true
    }
}
