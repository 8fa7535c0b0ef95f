// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models
import Quarterdeck.Terminal

// A terminal that runs a command, initially a shell, in one container.
FocusScope {
    id: shell

    required property ConsoleSession session
    property string containerId
    property string nodeId
    readonly property bool ended: process.outcome !== ""

    signal closeWanted

    function start(): void {
        terminal.resetModes();
        process.start(shell.containerId, shell.nodeId, command.text, terminal.columns,
                      terminal.rows);
        view.forceActiveFocus();
    }

    Component.onCompleted: shell.start()

    ContainerProcess {
        id: process

        session: shell.session
        onOutput: bytes => terminal.write(bytes)
    }
    TerminalSession {
        id: terminal

        live: process.running
        onInput: bytes => process.write(bytes)
        onResized: process.resize(terminal.columns, terminal.rows)
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    TerminalView {
        id: view

        objectName: "containerTerminal"
        anchors.fill: parent
        anchors.margins: Theme.sm
        anchors.rightMargin: Theme.md
        anchors.bottomMargin: footer.height + Theme.sm
        focus: true
        activeFocusOnTab: true
        shell: terminal
        fontFamily: Theme.monoFamily
        fontSize: Theme.body
        ink: Theme.text
        ground: Theme.sunken
        selectionGround: Theme.selected
        cursorColor: Theme.accent
        named: Theme.terminal
        Accessible.role: Accessible.Terminal
        Accessible.name: view.text
    }
    UiScrollBar {
        anchors.top: parent.top
        anchors.bottom: footer.top
        anchors.right: parent.right
        orientation: Qt.Vertical
        size: view.visiblePart
        position: view.position
        onPositionChanged: {
            if (pressed)
                view.scrollTo(position);
        }
    }
    Rectangle {
        id: footer

        anchors.bottom: parent.bottom
        width: parent.width
        height: shell.ended ? outcome.height + Theme.controlHeight + Theme.sm * 2 : 0
        visible: shell.ended
        color: Theme.surface
        onVisibleChanged: {
            if (footer.visible && view.activeFocus)
                again.forceActiveFocus();
        }

        NoticeStrip {
            id: outcome

            width: parent.width
            lines: [process.outcome]
        }
        UiField {
            id: command

            x: Theme.lg
            y: buttons.y
            width: buttons.x - x - Theme.sm
            label: qsTr("Shell command")
            mono: true
            text: "/bin/sh"
            onAccepted: shell.start()
        }
        Row {
            id: buttons

            anchors.right: parent.right
            anchors.rightMargin: Theme.lg
            y: outcome.height + Theme.sm
            spacing: Theme.sm

            UiButton {
                id: again

                text: qsTr("Run again")
                onClicked: shell.start()
            }
            UiButton {
                text: qsTr("Close")
                onClicked: shell.closeWanted()
            }
        }
    }
}
