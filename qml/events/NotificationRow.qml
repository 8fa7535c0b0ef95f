// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// One entry of NotificationCenter.history.
Rectangle {
    id: row

    required property var entry
    required property bool current
    required property bool muted

    signal chosen
    signal muteToggled

    height: texts.height + Theme.sm * 2
    color: row.current ? Theme.selected : pointer.containsMouse ? Theme.hover : "transparent"
    Accessible.role: Accessible.ListItem
    Accessible.name: row.entry.unread ? qsTr("Unread: %1").arg(title.text) : title.text
    Accessible.description: row.entry.text ?? ""

    MouseArea {
        id: pointer

        anchors.fill: parent
        hoverEnabled: true
        cursorShape: row.entry.kind ? Qt.PointingHandCursor : Qt.ArrowCursor
        onClicked: row.chosen()
    }
    Rectangle {
        width: 3
        height: parent.height
        visible: row.entry.unread === true
        color: Theme.accent
    }
    StateMark {
        x: Theme.lg
        y: Theme.md
        tone: row.entry.tone ?? 0
    }
    Column {
        id: texts

        x: Theme.lg * 2 + Theme.xs
        y: Theme.sm
        width: mute.x - x - Theme.sm
        spacing: 2

        UiText {
            id: title

            width: parent.width
            text: row.entry.title ?? ""
            font.weight: row.entry.unread ? Font.DemiBold : Font.Normal
            wrapMode: Text.Wrap
            maximumLineCount: 3
            Accessible.ignored: true
        }
        MutedParagraph {
            visible: text !== ""
            text: row.entry.text ?? ""
            font.pixelSize: Theme.small
            maximumLineCount: 5
            Accessible.ignored: true
        }
        UiText {
            width: parent.width
            text: [Format.moment(row.entry.time), row.entry.eventKind].filter(Boolean).join(" · ")
            color: Theme.textMuted
            font.pixelSize: Theme.caption
        }
    }
    UiButton {
        id: mute

        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        y: Theme.xs
        visible: Boolean(row.entry.eventKind)
        activeFocusOnTab: false
        ghost: true
        glyph: row.muted ? "bell" : "mute"
        hint: (row.muted ? qsTr("Unmute %1 (M)") : qsTr("Mute %1 (M)"))
                .arg(row.entry.eventKind ?? "")
        onClicked: row.muteToggled()
    }
    Divider {
        anchors.bottom: parent.bottom
    }
}
