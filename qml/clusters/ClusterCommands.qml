// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The commands for clusters and captures.
Item {
    id: root

    required property ConsoleSession session
    readonly property var mainWindow: root.Window.window
    readonly property bool online: root.session.link !== ConsoleSession.Offline
    readonly property bool capturable: root.online && !root.session.kubernetesOnly
    readonly property bool hasOthers: Clusters.sessions.length > (root.online ? 1 : 0)

    CaptureFiles {
        id: files
    }
    GlobalCommands {
        menu: "file"

        Command {
            text: qsTr("Add cluster…")
            glyph: "plus"
            shortcut: "Ctrl+T"
            onTriggered: Clusters.add()
        }
        Command {
            text: qsTr("Open kubeconfig…")
            glyph: "folder"
            onTriggered: root.mainWindow.chooseKubeconfig("")
        }
        Command {
            text: root.session.readOnly ? qsTr("Turn off read-only mode")
                                        : qsTr("Turn on read-only mode")
            glyph: root.session.readOnly ? "unlock" : "lock"
            enabled: root.online && !root.session.readOnlyLocked
            onTriggered: root.session.readOnly = !root.session.readOnly
        }
        Command {
            text: root.session.recorded ? qsTr("Close recording") : qsTr("Disconnect")
            glyph: "exit"
            enabled: root.online
            onTriggered: root.mainWindow.closeCluster(root.session)
        }
        Command {
            text: qsTr("Open capture…")
            glyph: "open"
            onTriggered: files.choose(false)
        }
        Command {
            text: qsTr("Save capture…")
            glyph: "save"
            enabled: root.capturable
            onTriggered: files.choose(true)
        }
        Command {
            text: qsTr("Rewind this cluster")
            glyph: "clock"
            enabled: root.capturable && !root.session.recorded
            onTriggered: Clusters.rewind()
        }
    }
    GlobalCommands {
        menu: "file"
        title: qsTr("Connect to")
        dynamic: Array.from(root.session.profiles).map(profile => ({
                    "text": profile.name,
                    "glyph": "plug",
                    "triggered": () => Clusters.open(profile.name)
                }))
    }
    GlobalCommands {
        menu: "go"
        title: qsTr("Switch cluster")
        dynamic: Array.from(Clusters.sessions).map((session, index) => ({
                    "text": session.recorded ? qsTr("%1 (recording)").arg(session.profile)
                                             : session.profile,
                    "shortcut": index < 9 ? "Alt+" + (index + 1) : "",
                    "checked": session === root.session,
                    "triggered": () => Clusters.current = session
                }))

        Command {
            text: qsTr("Next cluster")
            shortcut: "Ctrl+PgDown"
            enabled: root.hasOthers
            onTriggered: Clusters.cycle(1)
        }
        Command {
            text: qsTr("Previous cluster")
            shortcut: "Ctrl+PgUp"
            enabled: root.hasOthers
            onTriggered: Clusters.cycle(-1)
        }
    }
}
