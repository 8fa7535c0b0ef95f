// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A process in the tree of its unit: its place, its command, whose it is and what it uses.
Item {
    id: row

    required property int index
    required property int pid
    required property string branch
    required property string command
    required property string user
    required property string stateWord
    required property real cpu
    required property real memory
    property bool current: false
    property bool focused: false
    readonly property string cpuText: row.cpu < 0 ? "–" : row.cpu.toFixed(1) + " %"
    readonly property string who: row.stateWord !== "" ? row.user + ", " + row.stateWord : row.user

    signal chosen

    height: 40
    Accessible.role: Accessible.ListItem
    Accessible.name: qsTr("Process %1").arg(row.pid) + ", " + Format.oneLine(row.command) + ", "
                     + row.who + ", " + row.cpuText + ", " + Format.bytes(row.memory)
    Accessible.selected: row.current
    Accessible.onPressAction: row.chosen()

    Rectangle {
        anchors.fill: parent
        radius: Theme.radiusSmall
        color: {
            if (row.current)
                return row.focused ? Theme.selected : Theme.selectedIdle;
            return pointer.hovered ? Theme.hover : "transparent";
        }
    }
    HoverHandler {
        id: pointer
    }
    TapHandler {
        onTapped: row.chosen()
    }
    UiText {
        id: place

        x: Theme.sm
        y: 3
        height: 18
        text: row.branch
        mono: true
        color: Theme.textMuted
        Accessible.ignored: true
    }
    UiText {
        id: words

        anchors.left: place.right
        y: 3
        width: figures.x - x - Theme.sm
        height: 18
        text: Format.oneLine(row.command)
        mono: true
        Accessible.ignored: true
    }
    UiText {
        anchors.left: place.right
        y: 20
        width: words.width
        height: 16
        text: row.pid + "  " + row.who
        color: Theme.textMuted
        font.pixelSize: Theme.caption
        Accessible.ignored: true
    }
    Column {
        id: figures

        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        y: 3
        width: 72

        UiText {
            width: parent.width
            height: 18
            horizontalAlignment: Text.AlignRight
            text: row.cpuText
            font.pixelSize: Theme.small
            Accessible.ignored: true
        }
        UiText {
            width: parent.width
            height: 16
            horizontalAlignment: Text.AlignRight
            text: Format.bytes(row.memory)
            color: Theme.textMuted
            font.pixelSize: Theme.caption
            Accessible.ignored: true
        }
    }
}
