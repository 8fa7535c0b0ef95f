// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A panel with `count` rows. They are made by index, so that new data keeps their focus.
Panel {
    id: panel

    property int count: 0
    property alias delegate: repeater.delegate
    property alias footer: column.data
    property string emptyText

    width: parent?.width ?? 0
    implicitHeight: panel.headHeight + column.height + Theme.xs

    Column {
        id: column

        width: parent.width

        MutedParagraph {
            visible: panel.count === 0 && text !== ""
            bottomPadding: Theme.sm
            text: panel.emptyText
        }
        Repeater {
            id: repeater

            model: panel.count
        }
    }
}
