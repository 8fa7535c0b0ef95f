// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models
import Quarterdeck.Terminal

// Below a shell: that it is being reached, or why it has ended, and what can be done.
Rectangle {
    id: foot

    required property ShellTab shell
    readonly property int phase: foot.shell ? foot.shell.phase : ShellTab.Open
    readonly property bool ended: foot.phase === ShellTab.Ended

    signal againWanted
    signal otherWanted

    height: foot.phase === ShellTab.Open ? 0 : words.height + Theme.sm * 2
    visible: height > 0
    color: Theme.surface

    StateMark {
        x: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        tone: foot.ended ? Tone.Warn : Tone.Busy
    }
    UiText {
        id: words

        objectName: "shellTrouble"
        x: 36
        anchors.verticalCenter: parent.verticalCenter
        width: buttons.x - x - Theme.md
        height: Math.max(Theme.controlHeight, implicitHeight)
        wrapMode: Text.Wrap
        maximumLineCount: 5
        text: {
            if (!foot.shell)
                return "";
            return foot.ended ? foot.shell.trouble
                              : qsTr("Connecting to %1…").arg(foot.shell.place);
        }
    }
    Row {
        id: buttons

        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        spacing: Theme.sm
        visible: foot.ended

        UiButton {
            text: qsTr("Connection options")
            onClicked: foot.otherWanted()
        }
        UiButton {
            objectName: "shellAgain"
            primary: true
            text: qsTr("Reconnect")
            onClicked: foot.againWanted()
        }
    }
}
