// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The visible label of a form's control. The control carries the accessible name.
NoteText {
    Accessible.ignored: true
}
