// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Who can reach each service, and the dialog that connects another application.
ApplicationPanel {
    id: panel

    required property ApplicationActions actions
    // The field `reach` of the operation `show`.
    required property var rows

    function begin(service: string): void {
        dialog.key = panel.actions.key;
        dialog.service = service;
        dialog.clear();
        panel.actions.requests.send("list", {}, (error, reply) => {
            dialog.errorText = error;
            client.choices = (reply.items ?? []).filter(item => item.key !== dialog.key)
                                                .map(item => ({"id": item.key, "name": item.key}));
            dialog.open();
        });
    }

    title: qsTr("Who can reach it")
    visible: panel.count > 0
    count: panel.rows.length
    delegate: ApplicationRow {
        id: row

        required property int index
        readonly property var reach: panel.rows[row.index] ?? {"from": [], "entrances": []}

        title: row.reach.service ?? ""
        notes: [reach.state === "open" ? qsTr("Every application")
                                       : reach.from.join(", ") || qsTr("No other service"),
                reach.entrances.length && qsTr("Visitors of %1").arg(reach.entrances.join(", ")),
                reach.state === "internal" && qsTr("It has no Internet access")]

        UiButton {
            objectName: "application.connect." + row.title
            visible: ["isolated", "internal"].includes(row.reach.state)
            text: qsTr("Connect…")
            refusal: panel.actions.refusal
            onClicked: panel.begin(row.title)
        }
    }

    FormDialog {
        id: dialog

        property string key
        property string service

        title: qsTr("Connect an application to %1").arg(dialog.service)
        text: qsTr("It can then reach every port of %1. To undo this, reset the setting on the "
                   + "Variables tab.").arg(dialog.service + "." + dialog.key.split("/")[0])
        actText: qsTr("Connect")
        allowed: client.index >= 0
        onSubmitted: {
            dialog.close();
            panel.actions.run("connect", {"name": dialog.key, "service": dialog.service,
                                          "client": client.value});
        }
        fields: FormChoice {
            id: client

            width: dialog.availableWidth
            label: qsTr("Application")
            choices: []
        }
    }
}
