// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A thing, what is to be said of it, and a note: {name, says, note, tone, lit, tag}.
Item {
    id: row

    required property var modelData

    implicitHeight: Math.max(46, says.y + says.height + 8)
    Accessible.role: Accessible.ListItem
    Accessible.name: [row.modelData.name, row.modelData.says, row.modelData.note,
        row.modelData.tag ?? ""].filter(word => word !== "").join(", ")

    Rectangle {
        x: Theme.sm
        width: parent.width - x * 2
        height: parent.height - 2
        radius: Theme.radiusSmall
        visible: row.modelData.lit === true
        color: Theme.goodGround
    }
    StateMark {
        x: Theme.lg
        y: 10
        tone: row.modelData.tone
    }
    UiText {
        id: nameText

        x: Theme.lg + 20
        y: 5
        width: Math.min(implicitWidth, (parent.width - x) * 0.5)
        height: 20
        text: Format.oneLine(row.modelData.name)
        maximumLineCount: 1
        font.weight: row.modelData.lit ? Font.DemiBold : Font.Normal
        Accessible.ignored: true
    }
    TagChip {
        id: tag

        anchors.left: nameText.right
        anchors.leftMargin: Theme.sm
        y: 6
        visible: text !== ""
        text: row.modelData.tag ?? ""
    }
    NoteText {
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        anchors.left: nameText.right
        anchors.leftMargin: tag.visible ? tag.width + Theme.lg : Theme.sm
        y: 5
        height: 20
        text: row.modelData.note
        horizontalAlignment: Text.AlignRight
        Accessible.ignored: true
    }
    UiText {
        id: says

        x: nameText.x
        y: 24
        width: parent.width - x - Theme.lg
        text: row.modelData.says
        color: Theme.tone(row.modelData.tone)
        font.pixelSize: Theme.small
        wrapMode: Text.Wrap
        maximumLineCount: 3
        Accessible.ignored: true
    }
}
