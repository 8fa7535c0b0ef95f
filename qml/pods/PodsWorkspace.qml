// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Kubernetes workloads. The view is created, and the API first contacted, when it is first shown.
Workspace {
    id: workspace

    readonly property var keys: [
        ["[, ]", qsTr("Previous or next section")],
        ["N", qsTr("Apply a new manifest")],
        ["O", qsTr("Open a kubeconfig")],
        ["1 … 4", qsTr("Overview, YAML, logs, shell")],
        ["E, S, W", qsTr("Edit, scale, forward a port")],
        ["R, P, U", qsTr("Restart, pause or resume, undo a rollout")],
        ["Del", qsTr("Delete")],
        ["F", qsTr("Expand the details, or restore the list")],
        ["Ctrl Enter", qsTr("Review the changes in the editor")]
    ]

    function focusFilter(): bool {
        return (view.item as PodsView)?.focusFilter() ?? false;
    }

    title: qsTr("Pods")
    keyHelp: workspace.keys.map(entry => ({
        "keys": entry[0],
        "what": entry[1]
    }))
    onVisibleChanged: view.active = view.active || workspace.visible

    Loader {
        id: view

        anchors.fill: parent
        active: false
        focus: true
        sourceComponent: PodsView {
            session: workspace.session
            focus: true
        }
    }
}
