// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Items

// An entry, which is painted as one picture: a log has too many texts to lay out each as an item.
SheetRow {
    id: line

    required property int index

    signal chosen

    row: line.index
    Accessible.role: Accessible.ListItem
    Accessible.name: line.spoken
    Accessible.selected: line.current

    TapHandler {
        onTapped: line.chosen()
    }
}
