// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Declares something that quitting or disconnecting would lose. CloseGuard finds it anywhere inside
// a Shell.
Item {
    // A function that returns one line about the work, or "" if there is none.
    required property var describe
    // The program finishes it after its window has closed, so only disconnecting loses it.
    property bool outlastsWindow: false

    // The user has agreed to disconnect.
    signal discarded

    visible: false
}
