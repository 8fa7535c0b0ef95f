// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The buttons for the current node. Each triggers the row action that `verb` names.
Flow {
    id: verbs

    required property NodeActions actions
    readonly property var node: verbs.actions.nodes.current
    readonly property string cordon: verbs.node.cordon ?? "None"

    component Verb: UiButton {
        required property string verb
        readonly property RowAction source: Array.from(verbs.actions.all).find(
                                                one => one.objectName === verb)

        objectName: "node" + String(verb[0]).toUpperCase() + verb.slice(1)
        text: source.text.replace("…", "")
        hint: source.text + (source.shortcut ? ` (${source.shortcut})` : "")
        // These three row actions depend on the table's selection, not on the current node.
        enabled: /cordon|drain/.test(verb) ? verbs.actions.mayOperate : source.enabled
        onClicked: source.triggered([verbs.node.id])
    }

    spacing: Theme.sm

    Verb { verb: "cordon"; visible: verbs.cordon === "None" }
    Verb { verb: "uncordon"; visible: verbs.cordon !== "None" }
    Verb { verb: "drain"; visible: verbs.cordon === "None" || verbs.cordon === "Cordoned" }
    Verb { verb: "shell"; text: qsTr("Shell") }
    Verb { verb: "logs"; text: qsTr("Logs") }
    Verb { verb: "events"; text: qsTr("Events") }
    Verb { verb: "promote"; text: qsTr("Promote"); visible: source.enabled }
    Verb { verb: "demote"; text: qsTr("Demote"); visible: source.enabled }
    Verb { verb: "reboot"; visible: source.permitted }
    Verb { verb: "replace"; visible: source.permitted }
    Verb { verb: "reset"; visible: source.permitted }
}
