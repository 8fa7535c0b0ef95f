// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// An action that is declared once and offered in menus, the command palette and the keyboard help.
QtObject {
    required property string text
    // See Icon.name. Optional.
    property string glyph
    // A key sequence, such as "Ctrl+N". Optional.
    property string shortcut
    property bool enabled: true
    property bool danger: false
    // Shows a check mark in menus.
    property bool checked: false

    signal triggered
}
