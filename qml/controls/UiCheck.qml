// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A check box with its text.
CheckBox {
    id: box

    implicitHeight: Theme.controlHeight
    padding: 0
    opacity: box.enabled ? 1 : 0.55
    focusPolicy: Qt.TabFocus
    Accessible.role: Accessible.CheckBox
    Accessible.name: box.text
    Accessible.checked: box.checked
    contentItem: UiText {
        leftPadding: Theme.iconSize + Theme.sm
        text: box.text
        Accessible.ignored: true
    }
    indicator: Rectangle {
        y: (box.height - height) / 2
        width: Theme.iconSize
        height: width
        radius: Theme.radiusSmall
        color: box.checked ? Theme.accent : Theme.sunken
        border.color: Theme.lineStrong

        Icon {
            visible: box.checked
            name: "check"
            color: Theme.textOnAccent
        }
        FocusRing { shown: box.visualFocus }
    }
}
