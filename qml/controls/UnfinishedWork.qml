// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Declares something that quitting or disconnecting would lose. CloseGuard finds it anywhere inside
// a Shell.
Item {
    // A function that returns one line about the work, or "" if there is none.
    required property var describe

    // The user has agreed to disconnect.
    signal discarded

    visible: false
}
