// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// One of a node's two system partitions.
Panel {
    id: card

    required property var slot

    title: card.slot.label ?? ""
    color: card.slot.running ? Theme.raised : Theme.sunken
    border.color: card.slot.running ? Theme.accent : Theme.line
    tools: UiText {
        height: parent.height
        visible: card.slot.running === true
        text: qsTr("Running")
        color: Theme.accent
        font.weight: Font.Medium
    }

    Column {
        width: parent.width
        spacing: Theme.sm

        UiText {
            width: parent.width
            text: Format.oneLine(card.slot.version || qsTr("Empty"))
            color: card.slot.version ? Theme.text : Theme.textMuted
            font.pixelSize: Theme.title
            font.weight: Font.DemiBold
        }
        FieldGrid {
            width: parent.width
            labelWidth: 88
            fields: [
                { "label": qsTr("Next boot"), "value": card.slot.next ? qsTr("yes") : qsTr("no") },
                { "label": qsTr("Successful"),
                  "value": card.slot.successful ? qsTr("yes") : qsTr("no") },
                { "label": qsTr("Priority"), "value": String(card.slot.priority) },
                { "label": qsTr("Tries left"), "value": String(card.slot.tries) }
            ]
        }
    }
}
