// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Asks the agent whether network policy allows a connection, and shows the deciding rules.
Panel {
    id: panel

    required property NetworkModel model
    required property bool live
    readonly property var verdict: panel.model.verdict
    readonly property bool answered: panel.verdict.from !== undefined
    readonly property bool mayCheck: panel.live && !panel.model.checking
                                     && source.text.trim() !== "" && target.text.trim() !== ""

    function focusSource(): void {
        source.forceActiveFocus();
        source.selectAll();
    }
    function setSource(name: string): void {
        source.text = name;
        target.forceActiveFocus();
    }
    function setTarget(name: string): void {
        target.text = name;
        (source.text === "" ? source : port).forceActiveFocus();
    }
    function check(): void {
        if (panel.mayCheck)
            panel.model.check(source.text.trim(), target.text.trim(), port.text.trim());
    }
    function describe(decision: var): string {
        if (!decision)
            return "";
        return decision.allowed ? qsTr("Allows: %1").arg(decision.rule)
                                : qsTr("Denies: %1").arg(decision.rule);
    }

    title: qsTr("Check a connection")
    note: {
        if (panel.model.checking)
            return qsTr("Checking…");
        return panel.answered ? qsTr("Checked at %1").arg(panel.verdict.time) : "";
    }

    Column {
        width: parent.width
        spacing: Theme.sm

        Row {
            id: form

            readonly property real nameWidth: (form.width - port.width - button.width
                                               - form.spacing * 3) / 2

            width: parent.width
            spacing: Theme.sm

            UiField {
                id: source

                width: form.nameWidth
                label: qsTr("From: pod, container, node or address")
                placeholderText: source.label
                onAccepted: panel.check()
            }
            UiField {
                id: target

                width: form.nameWidth
                label: qsTr("To: pod, container, node or address")
                placeholderText: target.label
                onAccepted: panel.check()
            }
            UiField {
                id: port

                width: 170
                label: qsTr("Port: 80, 53/udp, icmp")
                placeholderText: port.label
                onAccepted: panel.check()
            }
            UiButton {
                id: button

                objectName: "checkConnection"
                text: qsTr("Check")
                hint: qsTr("Evaluate the network policy. No packet is sent.")
                enabled: panel.mayCheck
                onClicked: panel.check()
            }
        }
        UiText {
            width: parent.width
            visible: text !== ""
            opacity: panel.model.checking ? 0.55 : 1
            color: panel.verdict.allowed ? Theme.good : Theme.bad
            wrapMode: Text.Wrap
            text: {
                if (panel.verdict.error !== undefined)
                    return qsTr("Cannot check the connection: %1").arg(panel.verdict.error);
                if (!panel.answered)
                    return "";
                const sentence = panel.verdict.allowed ? qsTr("Allowed: %1 to %2, %3")
                                                       : qsTr("Denied: %1 to %2, %3");
                return sentence.arg(panel.verdict.from).arg(panel.verdict.to)
                               .arg(panel.verdict.port);
            }
        }
        FieldGrid {
            width: parent.width
            visible: panel.answered
            opacity: panel.model.checking ? 0.55 : 1
            fields: [
                {
                    "label": qsTr("Egress"),
                    "value": panel.describe(panel.verdict.egress)
                },
                {
                    "label": qsTr("Ingress"),
                    "value": panel.describe(panel.verdict.ingress)
                }
            ]
        }
        UiText {
            width: parent.width
            visible: text !== ""
            text: Array.from(panel.verdict.warnings ?? []).join("\n")
            color: Theme.warn
            font.pixelSize: Theme.small
            wrapMode: Text.Wrap
        }
    }
}
