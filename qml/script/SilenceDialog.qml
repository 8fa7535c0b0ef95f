// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Asks for the scope and the duration of a silence.
FormDialog {
    id: dialog

    required property AlertSilences silences
    property var alert: ({})

    function begin(alert: var): void {
        dialog.alert = alert;
        dialog.errorText = "";
        dialog.clear();
        dialog.open();
    }

    title: qsTr("Silence %1").arg(Format.oneLine(dialog.alert.title ?? ""))
    text: qsTr("A silenced alert stays listed, without notifications or an Overview entry.")
    actText: qsTr("Silence")
    fields: [
        FormChoice {
            id: scope

            width: 320
            label: qsTr("Scope")
            choices: [
                {"id": "alert", "name": qsTr("Only %1").arg(dialog.alert.subject ?? "")},
                {"id": "rule", "name": qsTr("All alerts of this rule")}
            ]
        },
        FormChoice {
            id: duration

            width: 160
            label: qsTr("Duration")
            initial: "3600"
            choices: [
                {"id": "900", "name": qsTr("%1 min").arg(15)},
                {"id": "3600", "name": qsTr("%1 h").arg(1)},
                {"id": "14400", "name": qsTr("%1 h").arg(4)},
                {"id": "86400", "name": qsTr("%1 d").arg(1)},
                {"id": "604800", "name": qsTr("%1 d").arg(7)}
            ]
        }
    ]
    onSubmitted: {
        if (dialog.silences.add(dialog.alert, scope.value === "rule", Number(duration.value)))
            dialog.close();
        else
            dialog.errorText = qsTr("The limit is %1 silences. End one first.")
                .arg(dialog.silences.maxCount);
    }
}
