// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A field that entries must have, FIELD=value; a click takes the condition away.
AbstractButton {
    id: chip

    implicitHeight: 24
    implicitWidth: Math.min(words.implicitWidth, 320) + 34
    hoverEnabled: true
    Accessible.role: Accessible.Button
    Accessible.name: qsTr("Remove the filter %1").arg(chip.text)

    contentItem: Item {
        UiText {
            id: words

            x: Theme.xs
            width: parent.width - 20
            height: parent.height
            text: Format.oneLine(chip.text)
            mono: true
            Accessible.ignored: true
        }
        Icon {
            anchors.right: parent.right
            anchors.verticalCenter: parent.verticalCenter
            name: "close"
            size: 10
        }
    }
    background: Rectangle {
        radius: 12
        color: chip.hovered ? Theme.hover : Theme.busyGround
        border.color: Theme.line

        FocusRing {
            shown: chip.visualFocus
            radius: 14
        }
    }
}
