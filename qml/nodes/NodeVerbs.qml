// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The buttons for the current node.
Flow {
    id: verbs

    required property NodeActions actions
    readonly property var node: verbs.actions.nodes.current
    readonly property string cordon: verbs.node.cordon ?? "None"
    readonly property bool open: verbs.cordon === "None"

    spacing: Theme.sm

    UiButton {
        objectName: "nodeCordon"
        visible: verbs.open
        enabled: verbs.actions.mayOperate
        text: qsTr("Cordon")
        hint: qsTr("Schedule no new workloads on this node (C)")
        onClicked: verbs.actions.act("cordon", [verbs.node.id])
    }
    UiButton {
        objectName: "nodeUncordon"
        visible: !verbs.open
        enabled: verbs.actions.mayOperate
        text: qsTr("Uncordon")
        hint: qsTr("Make this node schedulable, and end its drain (U)")
        onClicked: verbs.actions.act("uncordon", [verbs.node.id])
    }
    UiButton {
        objectName: "nodeDrain"
        visible: verbs.open || verbs.cordon === "Cordoned"
        enabled: verbs.actions.mayOperate
        text: qsTr("Drain")
        hint: qsTr("Move the workloads to other nodes (D)")
        onClicked: verbs.actions.drain([verbs.node.id])
    }
    UiButton {
        objectName: "nodeShell"
        glyph: "terminal"
        text: qsTr("Shell")
        hint: qsTr("Open a shell on this node (S)")
        onClicked: verbs.actions.session.showObject("shell", "", verbs.node.id)
    }
    UiButton {
        objectName: "nodeLogs"
        text: qsTr("Logs")
        hint: qsTr("Show this node's journal (L)")
        onClicked: verbs.actions.show("journal", verbs.node.id)
    }
    UiButton {
        objectName: "nodeEvents"
        text: qsTr("Events")
        hint: qsTr("Show this node's events (E)")
        onClicked: verbs.actions.show("events", verbs.node.id)
    }
    UiButton {
        objectName: "nodePromote"
        visible: verbs.actions.mayChangeRole && verbs.actions.isWorker
        text: qsTr("Promote")
        hint: qsTr("Make this worker a voter")
        onClicked: verbs.actions.promote(verbs.node.id)
    }
    UiButton {
        objectName: "nodeDemote"
        visible: verbs.actions.mayChangeRole && verbs.actions.isVoter
                 && verbs.actions.nodes.voterCount > 1
        text: qsTr("Demote")
        hint: qsTr("Make this voter a worker")
        onClicked: verbs.actions.demote(verbs.node.id)
    }
}
