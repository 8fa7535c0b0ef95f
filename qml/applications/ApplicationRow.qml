// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck

// A row of an application's page: a state, a title with a note below it, and controls.
Item {
    id: row

    // A Tone; negative: no mark.
    property int tone: -1
    property string title
    // Empty parts are left out.
    property var notes: []
    property alias mono: heading.mono
    property alias font: heading.font
    property bool ruled: true
    default property alias controls: line.data

    width: parent?.width ?? 0
    implicitHeight: line.implicitHeight + Theme.sm * 2
    Accessible.role: Accessible.ListItem
    Accessible.name: row.title + ", " + note.text

    Divider { visible: row.ruled }
    RowLayout {
        id: line

        y: Theme.sm
        width: row.width
        spacing: Theme.sm

        StateMark {
            visible: row.tone >= 0
            tone: Math.max(0, row.tone)
        }
        Column {
            Layout.fillWidth: true
            Layout.preferredWidth: 0
            spacing: 2

            UiText {
                id: heading

                width: parent.width
                text: Format.oneLine(row.title)
                font.weight: Font.Medium
                Accessible.ignored: true
            }
            MutedParagraph {
                id: note

                visible: text !== ""
                text: Array.from(row.notes).filter(Boolean).join(" · ")
                font.pixelSize: Theme.small
                maximumLineCount: 4
                Accessible.ignored: true
            }
        }
    }
}
