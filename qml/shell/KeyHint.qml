// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// One line of the keyboard help.
Item {
    id: hint

    required property string keys
    required property string text
    // Other keys with the same effect. Optional.
    property string alternative

    height: Math.max(20, label.implicitHeight)

    UiText {
        id: label

        width: caps.x - Theme.sm
        anchors.verticalCenter: parent.verticalCenter
        text: hint.text
        font.pixelSize: Theme.small
        wrapMode: Text.Wrap
    }
    Row {
        id: caps

        anchors.right: parent.right
        y: 1
        spacing: Theme.xs

        KeyCap {
            visible: text !== ""
            text: hint.alternative
        }
        KeyCap {
            visible: text !== ""
            text: hint.keys
        }
    }
}
