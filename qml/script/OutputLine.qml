// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One line of a script's output. An error or a stack frame links to its source line.
Rectangle {
    id: row

    required property int index
    required property string line
    // A value of ScriptRunner::Kind.
    required property int kind
    property bool selected: false
    readonly property bool isAlert: row.kind === 1
    readonly property bool isError: row.kind === 2
    readonly property bool isFrame: row.kind === 3
    readonly property bool isInput: row.kind === 5
    readonly property var location: {
        if (row.isError)
            return /^([^:]+\.m?js):(\d+): /.exec(row.line);
        return row.isFrame ? /^ +at (?:\S+ \()?(.+\.m?js):(\d+)\)?$/.exec(row.line) : null;
    }

    signal clicked(int button, int modifiers)

    height: Math.max(18, body.implicitHeight)
    color: row.selected ? Theme.selected : "transparent"
    Accessible.role: Accessible.ListItem
    Accessible.name: row.isError ? qsTr("error: %1").arg(row.line)
                                 : row.isAlert ? qsTr("alert: %1").arg(row.line) : row.line

    StateMark {
        x: Theme.md
        y: 4
        visible: row.isError || row.isAlert
        tone: row.isError ? Tone.Bad : Tone.Warn
    }
    UiText {
        x: Theme.md
        visible: row.isInput
        text: ">"
        mono: true
        color: Theme.accent
        Accessible.ignored: true
    }
    UiText {
        id: body

        x: Theme.md + 18
        width: parent.width - x - Theme.md
        text: row.line
        mono: true
        wrapMode: Text.Wrap
        maximumLineCount: 200
        color: {
            if (row.isError || row.isFrame)
                return Theme.bad;
            return row.isAlert ? Theme.warn : row.isInput ? Theme.accent : Theme.text;
        }
        font.underline: row.location !== null && pointer.containsMouse
        Accessible.ignored: true
    }
    MouseArea {
        id: pointer

        anchors.fill: parent
        hoverEnabled: row.location !== null
        acceptedButtons: Qt.LeftButton | Qt.RightButton
        cursorShape: row.location ? Qt.PointingHandCursor : Qt.ArrowCursor
        onClicked: mouse => row.clicked(mouse.button, mouse.modifiers)
    }
}
