// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A unit's name and state in small; leads to the unit.
AbstractButton {
    id: chip

    required property string name
    required property int tone
    property string note

    implicitHeight: 26
    implicitWidth: 34 + Math.min(words.implicitWidth, 240)
    hoverEnabled: true
    Accessible.role: Accessible.Link
    Accessible.name: chip.name

    contentItem: Item {
        StateMark {
            x: Theme.xs
            anchors.verticalCenter: parent.verticalCenter
            tone: chip.tone
        }
        UiText {
            id: words

            x: 20
            width: noteText.x - x
            height: parent.height
            text: Format.oneLine(chip.name)
            maximumLineCount: 1
            font.pixelSize: Theme.small
            color: chip.hovered ? Theme.accent : Theme.text
            Accessible.ignored: true
        }
        NoteText {
            id: noteText

            anchors.right: parent.right
            anchors.rightMargin: chip.note === "" ? 0 : Theme.sm
            height: parent.height
            text: chip.note
            Accessible.ignored: true
        }
    }
    background: Rectangle {
        radius: Theme.radiusSmall
        color: chip.hovered ? Theme.hover : Theme.raised
        border.color: Theme.line

        FocusRing {
            shown: chip.visualFocus
            anchors.margins: 0
        }
    }
}
