// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// An entry of a UiMenu. `keys` only displays a shortcut; it does not bind it.
MenuItem {
    id: item

    property string glyph
    property string keys
    property bool danger: false
    readonly property color ink: !item.enabled ? Theme.textMuted
                                               : item.danger ? Theme.bad : Theme.text

    implicitHeight: Theme.controlHeight
    Accessible.role: Accessible.MenuItem
    Accessible.name: item.text
    Accessible.selected: item.highlighted
    indicator: null
    arrow: null
    contentItem: Item {
        opacity: item.enabled ? 1 : 0.6

        Icon {
            anchors.verticalCenter: parent.verticalCenter
            visible: name !== ""
            name: item.checked ? "check" : item.glyph
            color: item.ink
        }
        UiText {
            anchors.verticalCenter: parent.verticalCenter
            x: Theme.iconSize + Theme.sm
            width: trailer.x - x - Theme.sm
            text: item.text
            color: item.ink
            Accessible.ignored: true
        }
        NoteText {
            id: trailer

            anchors.right: parent.right
            anchors.verticalCenter: parent.verticalCenter
            text: item.subMenu ? "›" : item.keys
            Accessible.ignored: true
        }
    }
    background: Rectangle {
        radius: Theme.radiusSmall
        color: item.highlighted ? Theme.selected : "transparent"
    }
}
