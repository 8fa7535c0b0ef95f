// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// An action on rows of a DataTable. Its handler asks for confirmation where that is needed.
QtObject {
    required property string text
    // See Icon.name. Optional.
    property string glyph
    // A key sequence, such as "Shift+D", that works unless a text field has the focus. Optional.
    property string shortcut
    property bool enabled: true
    // False if the role or read-only mode forbids it for every row. The palette then omits it.
    property bool permitted: true
    property bool danger: false
    // Whether the action accepts several rows.
    property bool bulk: true
    // The types of object that the palette offers it for, such as "Deployment". Empty: all.
    property var types: []

    // `keys` is an array of at least one row key.
    signal triggered(var keys)
}
