// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Binds the shortcuts of an array of commands.
Item {
    id: shortcuts

    property var commands: []
    readonly property var bound: shortcuts.commands.filter(command => command?.shortcut)

    Repeater {
        model: shortcuts.bound.length

        Item {
            id: slot

            required property int index
            readonly property var command: shortcuts.bound[slot.index] ?? null

            Shortcut {
                sequence: slot.command?.shortcut ?? ""
                enabled: slot.command !== null && slot.command.enabled !== false
                autoRepeat: false
                onActivated: slot.command.triggered()
            }
        }
    }
}
