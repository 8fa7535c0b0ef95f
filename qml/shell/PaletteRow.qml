// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// One result of PaletteSearch.
Rectangle {
    id: row

    required property var result
    property bool current: false

    signal chosen

    radius: Theme.radius
    color: row.current ? Theme.selected : pointer.hovered ? Theme.hover : "transparent"
    Accessible.role: Accessible.ListItem
    Accessible.name: note.text ? label.text + ", " + note.text : label.text
    Accessible.selected: row.current

    HoverHandler {
        id: pointer
    }
    TapHandler {
        onTapped: row.chosen()
    }
    Icon {
        x: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        name: row.result.glyph ?? ""
        color: row.result.danger ? Theme.bad : Theme.textMuted
    }
    UiText {
        id: label

        x: 38
        width: trailer.x - x - Theme.md
        height: parent.height
        text: Format.oneLine(row.result.text ?? "")
        elide: Text.ElideMiddle
        Accessible.ignored: true
    }
    Row {
        id: trailer

        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        height: parent.height
        spacing: Theme.sm

        NoteText {
            id: note

            width: Math.min(implicitWidth, row.width * 0.4)
            height: parent.height
            text: Format.oneLine(row.result.note ?? "")
            Accessible.ignored: true
        }
        KeyCap {
            anchors.verticalCenter: parent.verticalCenter
            visible: text !== ""
            text: row.result.keys ?? ""
        }
    }
}
