// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The variables of one service. Secrets are masked until the user reveals them.
ApplicationPanel {
    id: panel

    required property ApplicationActions actions
    required property ApplicationDetails details
    required property string revealRefusal
    readonly property var rows: (panel.details.info.variables ?? []).filter(
                                    row => row.service === panel.title)

    count: panel.rows.length
    emptyText: qsTr("No variables")
    tools: [
        UiButton {
            objectName: "application.reveal"
            y: 5
            height: 26
            visible: panel.rows.some(row => row.secret)
            text: panel.details.revealed ? qsTr("Hide values") : qsTr("Reveal values")
            refusal: panel.revealRefusal
            onClicked: panel.details.revealed = !panel.details.revealed
        },
        UiButton {
            objectName: "application.addVariable." + panel.title
            y: 5
            height: 26
            text: qsTr("Add…")
            refusal: panel.actions.refusal
            onClicked: panel.actions.dialogs().editVariable({"service": panel.title})
        }
    ]
    delegate: ApplicationRow {
        id: row

        required property int index
        readonly property var variable: panel.rows[index] ?? ({})
        readonly property bool isMasked: !!variable.secret && !panel.details.revealed

        mono: true
        title: variable.name ?? ""

        UiText {
            Layout.preferredWidth: row.width * 0.46
            mono: true
            text: row.isMasked ? "••••••••" : Format.oneLine(row.variable.value ?? "")
        }
        NoteText {
            Layout.preferredWidth: row.width * 0.18
            text: row.variable.from ?? ""
        }
        UiButton {
            objectName: "application.variable." + row.title
            implicitHeight: 22
            ghost: true
            glyph: "edit"
            hint: qsTr("Edit %1").arg(row.title)
            // The field would turn line breaks into spaces.
            refusal: panel.actions.refusal
                     || (/\n/.test(row.variable.value) ? qsTr("The value has several lines.") : "")
            onClicked: panel.actions.dialogs().editVariable(row.variable)
        }
    }
}
