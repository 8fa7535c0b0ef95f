// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models
import Quarterdeck.Terminal

// Shells on machines, by SSH: a tab each.
Workspace {
    id: workspace

    readonly property RemoteShell shell: Shells.current
    readonly property bool connected: workspace.session.link !== ConsoleSession.Offline
    readonly property bool asks: workspace.shell !== null
                                 && workspace.shell.phase === RemoteShell.Asking

    function step(by: int): void {
        const count = Shells.tabs.length;
        Shells.currentTab = (Shells.currentTab + by + count) % Math.max(1, count);
    }
    function act(key: int): bool {
        const acts = ({
                [Qt.Key_N]: wayDialog.begin,
                [Qt.Key_W]: () => Shells.close(Shells.currentTab),
                [Qt.Key_Left]: () => workspace.step(-1),
                [Qt.Key_Right]: () => workspace.step(1)
            });
        if (key in acts)
            acts[key]();
        return key in acts;
    }

    title: "Terminal"
    keyHelp: [
        {
            "keys": "Ctrl Shift N, W",
            "what": "A shell on another machine, close this one"
        },
        {
            "keys": "Ctrl Shift ← →",
            "what": "To the next shell"
        },
        {
            "keys": "Ctrl Shift C, V",
            "what": "Copy what is selected, paste"
        },
        {
            "keys": "Shift PgUp, PgDn",
            "what": "Through what has gone by"
        }
    ]
    onConnectedChanged: {
        if (!workspace.connected)
            Shells.closeAll();
    }
    onAsksChanged: workspace.asks ? keyDialog.open() : keyDialog.close()
    Keys.onPressed: event => {
        const ours = event.modifiers === (Qt.ControlModifier | Qt.ShiftModifier);
        event.accepted = ours && workspace.act(event.key);
    }

    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: workspace.shell ? workspace.shell.place : ""

        UiButton {
            objectName: "newShell"
            anchors.verticalCenter: parent.verticalCenter
            glyph: "plus"
            text: "New shell"
            hint: "On a machine of the cluster, or any other (Ctrl+Shift+N)"
            onClicked: wayDialog.begin()
        }
    }
    ShellTabs {
        id: tabs

        anchors.top: bar.bottom
        width: parent.width
        visible: Shells.tabs.length > 0
    }
    Rectangle {
        anchors.top: tabs.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: workspace.shell !== null
        color: Theme.sunken

        TerminalView {
            id: view

            objectName: "terminalView"
            anchors.top: parent.top
            anchors.bottom: foot.top
            anchors.left: parent.left
            anchors.right: parent.right
            anchors.margins: Theme.sm
            anchors.rightMargin: Theme.md
            focus: true
            activeFocusOnTab: true
            shell: workspace.shell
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
            anchors.bottom: foot.top
            anchors.right: parent.right
            orientation: Qt.Vertical
            size: view.visiblePart
            position: view.position
            onPositionChanged: {
                if (pressed)
                    view.scrollTo(position);
            }
        }
        ShellFoot {
            id: foot

            anchors.bottom: parent.bottom
            width: parent.width
            shell: workspace.shell
            onAgainWanted: {
                workspace.shell.open();
                view.forceActiveFocus();
            }
            onOtherWanted: wayDialog.begin()
        }
    }
    StateView {
        anchors.top: bar.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: workspace.shell === null
        glyph: "command"
        showsClusterState: false
        title: "No shell is open"
        text: "Open one on a machine here, or beside the details of a node or a unit."
        actionText: "New shell"
        onAction: wayDialog.begin()
    }
    Connections {
        target: Shells

        function onOpened(): void {
            view.forceActiveFocus();
        }
    }
    WayDialog {
        id: wayDialog

        session: workspace.session
    }
    HostKeyDialog {
        id: keyDialog

        shell: workspace.shell
    }
}
