// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// What was set outside the application's source, and so outlasts its deployments.
ApplicationPanel {
    id: panel

    required property ApplicationActions actions
    // {id, value}
    required property var rows

    title: qsTr("Settings that outlast deployments")
    count: panel.rows.length
    delegate: ApplicationRow {
        id: row

        required property int index

        mono: true
        title: panel.rows[index]?.id ?? ""
        notes: [panel.rows[index]?.value]

        UiButton {
            objectName: "application.reset." + row.title
            text: qsTr("Reset…")
            refusal: panel.actions.refusal
            onClicked: {
                question.key = panel.actions.key;
                question.setting = row.title;
                question.begin(row.title);
            }
        }
    }

    AskDialog {
        id: question

        property string key
        property string setting

        title: qsTr("Remove this setting?")
        text: qsTr("The application is deployed again, with the value of its source.")
        actText: qsTr("Remove")
        danger: true
        onConfirmed: panel.actions.run("reset", {"name": question.key,
                                                 "settings": [question.setting]})
    }
}
