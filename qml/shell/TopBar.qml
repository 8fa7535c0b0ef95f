// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// The cluster switcher, the state of the visible cluster's connection, and a recording's controls.
Rectangle {
    id: bar

    required property ConsoleSession session
    readonly property var mainWindow: bar.Window.window
    required property NotificationCenter notifications
    readonly property var linkTones: [Tone.Neutral, Tone.Busy, Tone.Good, Tone.Warn]
    readonly property var linkWords: [qsTr("offline"), qsTr("connecting"), qsTr("live"),
        qsTr("reconnecting")]
    readonly property bool lost: bar.session.link === ConsoleSession.Lost
    readonly property bool noQuorum: !bar.lost && bar.session.staleness.noQuorum
    readonly property bool wide: bar.width > 760 + Clusters.sessions.length * 60

    implicitHeight: strip.height + recording.height
    color: Theme.surface

    ClusterCommands {
        session: bar.session
    }
    Loader {
        id: menu

        function show(tab: ClusterTab): void {
            menu.setSource(Qt.resolvedUrl("ClusterMenu.qml"), {
                "session": tab.session
            });
            (menu.item as UiMenu).popup(bar, tab.mapToItem(bar, 0, 0).x, strip.height);
        }
    }
    Item {
        id: strip

        width: parent.width
        height: 40

        Row {
            id: tabs

            readonly property real available: right.x - add.width - Theme.lg

            height: parent.height
            Accessible.role: Accessible.PageTabList
            Accessible.name: qsTr("Clusters")

            Repeater {
                model: Clusters.sessions

                ClusterTab {
                    id: tab

                    required property ConsoleSession modelData
                    required property int index

                    objectName: "clusterTab" + tab.index
                    width: Math.min(implicitWidth, 280, tabs.available / Clusters.sessions.length)
                    height: tabs.height
                    clip: true
                    session: tab.modelData
                    menuOpen: (menu.item as UiMenu)?.visible ?? false
                    onMenuRequested: menu.show(tab)
                }
            }
        }
        UiButton {
            id: add

            objectName: "addCluster"
            x: tabs.width + Theme.xs
            anchors.verticalCenter: parent.verticalCenter
            ghost: true
            glyph: "plus"
            hint: qsTr("Add cluster (Ctrl+T)")
            onClicked: Clusters.add()
        }
        Row {
            id: right

            anchors.right: parent.right
            anchors.rightMargin: Theme.md
            anchors.verticalCenter: parent.verticalCenter
            spacing: Theme.sm

            StatePill {
                anchors.verticalCenter: parent.verticalCenter
                visible: !bar.session.recorded
                tone: bar.noQuorum ? Tone.Bad : bar.linkTones[bar.session.link]
                text: bar.noQuorum ? qsTr("no quorum") : bar.linkWords[bar.session.link]
            }
            NoteText {
                anchors.verticalCenter: parent.verticalCenter
                width: Math.min(implicitWidth, bar.width * 0.15)
                visible: bar.session.nodeName !== "" && bar.wide
                text: bar.session.kubernetesOnly ? bar.session.nodeName
                      : (bar.lost || bar.session.recorded ? qsTr("was on %1") : qsTr("on %1"))
                          .arg(bar.session.nodeName)
                maximumLineCount: 1
            }
            UiText {
                anchors.verticalCenter: parent.verticalCenter
                visible: bar.session.role !== "" && !bar.session.recorded
                         && (!bar.session.kubernetesOnly || bar.session.readOnly)
                text: bar.session.readOnly ? qsTr("read-only")
                                           : qsTr("as %1").arg(Format.role(bar.session.role))
                color: bar.session.readOnly ? Theme.warn : Theme.textMuted
                font.pixelSize: Theme.small
                font.weight: bar.session.readOnly ? Font.DemiBold : Font.Normal
            }
            // Tooltips below these buttons would cover the workspace's toolbar.
            Row {
                id: icons

                spacing: 2

                NotificationBell {
                    hintBefore: icons
                    center: bar.notifications
                }
                UiButton {
                    objectName: "readOnlyToggle"
                    hintBefore: icons
                    visible: !bar.session.readOnlyLocked
                    ghost: true
                    glyph: bar.session.readOnly ? "lock" : "unlock"
                    hint: bar.session.readOnly ? qsTr("Turn off read-only mode")
                                               : qsTr("Turn on read-only mode")
                    onClicked: bar.session.readOnly = !bar.session.readOnly
                }
                UiButton {
                    objectName: "rewind"
                    hintBefore: icons
                    visible: !bar.session.recorded && !bar.session.kubernetesOnly
                    ghost: true
                    glyph: "clock"
                    hint: qsTr("Rewind this cluster")
                    onClicked: Clusters.rewind()
                }
                UiButton {
                    objectName: "themeToggle"
                    hintBefore: icons
                    ghost: true
                    glyph: Theme.dark ? "sun" : "moon"
                    hint: Theme.dark ? qsTr("Light theme (Ctrl+Shift+T)")
                                     : qsTr("Dark theme (Ctrl+Shift+T)")
                    onClicked: Theme.choose(Theme.dark ? "light" : "dark")
                }
                UiButton {
                    objectName: "disconnect"
                    hintBefore: icons
                    ghost: true
                    glyph: "exit"
                    hint: bar.session.recorded ? qsTr("Close recording")
                                               : qsTr("Disconnect from this cluster")
                    onClicked: bar.mainWindow.closeCluster(bar.session)
                }
            }
        }
        Rectangle {
            objectName: "clusterColor"
            width: parent.width
            height: 2
            anchors.bottom: parent.bottom
            color: Theme.clusterColor(bar.session.colorIndex)
        }
    }
    Loader {
        id: recording

        y: strip.height
        width: parent.width
        height: recording.active ? recording.implicitHeight : 0
        active: bar.session.recorded
        sourceComponent: RecordingBar {
            objectName: "recordingBar"
            session: bar.session
        }
    }
}
