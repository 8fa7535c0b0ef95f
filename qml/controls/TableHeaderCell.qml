// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A column's title. A click sorts; dragging the right edge resizes, and a double click on it fits.
AbstractButton {
    id: cell

    required property string title
    property bool sorted: false
    property bool descending: false
    property bool alignRight: false

    signal resized(real width)
    signal resizeFinished
    signal fitRequested

    focusPolicy: Qt.TabFocus
    Accessible.role: Accessible.ColumnHeader
    Accessible.name: {
        if (!cell.sorted)
            return cell.title;
        const text = cell.descending ? qsTr("%1, sorted descending") : qsTr("%1, sorted");
        return text.arg(cell.title);
    }

    contentItem: Item {
        UiText {
            id: label

            anchors.verticalCenter: parent.verticalCenter
            x: cell.alignRight ? parent.width - width - Theme.lg : 0
            width: Math.min(implicitWidth, parent.width - Theme.lg - (cell.sorted ? 10 : 0))
            text: cell.title
            color: cell.sorted || cell.hovered ? Theme.text : Theme.textMuted
            font.pixelSize: Theme.small
            font.weight: Font.Medium
            Accessible.ignored: true
        }
        Icon {
            x: cell.alignRight ? label.x - 14 : label.width + 4
            anchors.verticalCenter: parent.verticalCenter
            visible: cell.sorted
            name: cell.descending ? "down" : "up"
            size: 10
        }
        FocusRing {
            shown: cell.visualFocus
            anchors.margins: 2
        }
    }

    MouseArea {
        id: edge

        objectName: "columnEdge"
        x: parent.width - Theme.sm - width / 2
        width: 12
        height: parent.height
        hoverEnabled: true
        preventStealing: true
        cursorShape: Qt.SplitHCursor
        onPositionChanged: mouse => {
            if (edge.pressed)
                cell.resized(edge.x + mouse.x + Theme.sm);
        }
        onReleased: cell.resizeFinished()
        onDoubleClicked: cell.fitRequested()

        Rectangle {
            anchors.centerIn: parent
            width: 1
            height: 14
            color: edge.containsMouse || edge.pressed ? Theme.accent : Theme.line
        }
    }
}
