// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models
import Quarterdeck.Terminal

// The frame around the workspaces: rail, top bar, banner of a lost connection, palette, notices.
FocusScope {
    id: shell

    required property ConsoleSession session
    readonly property bool connected: shell.session.link !== ConsoleSession.Offline
    readonly property Workspace workspace: stack.workspace
    readonly property list<string> workspaceNames: stack.names
    // The GlobalCommands items inside the shell, which register themselves.
    property var commandSets: []

    function go(name: string): void {
        stack.go(name);
    }

    Binding {
        target: Theme
        property: "stale"
        value: shell.session.staleness.stale
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.ground
    }
    ConnectScreen {
        objectName: "connect"
        anchors.fill: parent
        visible: !shell.connected && !kubernetes.active
        enabled: visible
        focus: visible
        session: shell.session
        onKubeconfigWanted: kubernetes.active = true
    }
    // The Pods workspace alone, for a Kubernetes cluster that is not ours.
    Loader {
        id: kubernetes

        anchors.fill: parent
        active: false
        visible: !shell.connected
        focus: kubernetes.active && visible
        sourceComponent: PodsView {
            session: shell.session
            standalone: true
            focus: true
            onCloseWanted: kubernetes.active = false
        }
    }
    RowLayout {
        anchors.fill: parent
        visible: shell.connected
        spacing: 0

        NavRail {
            Layout.fillHeight: true
            stack: stack
        }
        ColumnLayout {
            spacing: 0

            TopBar {
                Layout.fillWidth: true
                session: shell.session
                onPaletteWanted: commandPalette.show()
                onHelpWanted: keyHelp.show()
            }
            LostBanner {
                Layout.fillWidth: true
                session: shell.session
            }
            QuorumBanner {
                Layout.fillWidth: true
                session: shell.session
            }
            Workspaces {
                id: stack

                objectName: "workspaces"
                Layout.fillWidth: true
                Layout.fillHeight: true
                session: shell.session
                // What is shown while the connection is lost is old: it looks so.
                opacity: shell.session.link === ConsoleSession.Live ? 1 : 0.55
            }
        }
    }
    SshPromptDialog {}
    Toasts {
        id: toasts

        anchors.right: parent.right
        anchors.bottom: parent.bottom
        anchors.margins: Theme.lg
    }
    CommandPalette {
        id: commandPalette

        session: shell.session
        workspaces: stack.all
        onWorkspaceChosen: name => shell.go(name)
        onUnitChosen: name => shell.session.showObject("unit", name, "")
    }
    KeyHelp {
        id: keyHelp

        workspace: shell.workspace
        workspaces: stack.all
    }
    Connections {
        target: shell.session

        function onDone(what: string): void {
            toasts.show(Tone.Good, what, "");
        }
        function onFailed(what: string, why: string): void {
            toasts.show(Tone.Bad, what, why);
        }
    }
    Connections {
        target: shell.session.fleet.plan

        // How it goes on is told there.
        function onBegun(): void {
            shell.go("fleet");
        }
    }
    Connections {
        target: Shells

        function onOpened(): void {
            shell.go("terminal");
        }
    }
    Repeater {
        model: stack.all

        Item {
            id: key

            required property WorkspaceEntry modelData

            Shortcut {
                sequence: key.modelData.shortcut
                enabled: shell.visible
                onActivated: shell.go(key.modelData.name)
            }
        }
    }
    CommandShortcuts {
        commands: shell.visible && shell.connected && shell.workspace
                  ? Array.from(shell.workspace.commands) : []
    }
    CommandShortcuts {
        commands: shell.visible ? shell.commandSets.reduce((all, set) => all.concat(set.all), []) : []
    }
    Shortcut {
        sequence: "Ctrl+K"
        enabled: shell.visible && shell.connected
        onActivated: commandPalette.show()
    }
    Shortcut {
        sequence: "/"
        enabled: shell.visible && shell.connected
        onActivated: shell.workspace.focusFilter()
    }
    Shortcut {
        sequence: "?"
        enabled: shell.visible && shell.connected
        onActivated: keyHelp.show()
    }
    Shortcut {
        sequence: "Ctrl+Shift+T"
        enabled: shell.visible
        onActivated: Theme.dark = !Theme.dark
    }
}
