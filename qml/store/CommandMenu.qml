// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A context menu of Command objects.
UiMenu {
    id: menu

    required property var commands

    Repeater {
        model: menu.commands

        UiMenuItem {
            required property Command modelData

            objectName: "menu-" + modelData.objectName
            text: modelData.text
            glyph: modelData.glyph
            keys: modelData.shortcut
            danger: modelData.danger
            enabled: modelData.enabled
            onTriggered: modelData.triggered()
        }
    }
}
