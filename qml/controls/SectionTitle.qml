// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The heading of a part of a pane, with something at its right end.
Item {
    id: section

    property string text
    property string note

    implicitHeight: 24

    UiText {
        anchors.verticalCenter: parent.verticalCenter
        text: section.text
        font.pixelSize: Theme.small
        font.weight: Font.DemiBold
        Accessible.role: Accessible.Heading
    }
    NoteText {
        anchors.right: parent.right
        anchors.verticalCenter: parent.verticalCenter
        text: section.note
    }
}
