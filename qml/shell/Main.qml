// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// The program's window. It holds one shell per session and shows the current one.
Window {
    id: window

    // The first session.
    required property ConsoleSession session
    property bool dark: true
    readonly property string clusterTitle: Clusters.current.recorded
                                           ? qsTr("%1 (recording)").arg(Clusters.current.profile)
                                           : Clusters.current.profile

    function closeCluster(session: ConsoleSession): void {
        guard.closeCluster(session);
    }
    function chooseKubeconfig(resource: string): void {
        kubeconfig.get().begin(resource);
    }

    width: 1280
    height: 800
    minimumWidth: 960
    minimumHeight: Math.min(600, Screen.height - 60) // 1080 pixels at scale 2 are only 540
    visible: true
    color: Theme.ground
    title: (window.clusterTitle ? window.clusterTitle + " – " : "") + "Quarterdeck"
    onDarkChanged: Theme.dark = window.dark
    Component.onCompleted: Theme.dark = window.dark

    Binding {
        target: Theme
        property: "stale"
        value: Clusters.current.staleness.stale
    }
    Connections {
        target: Theme

        function onDarkChanged(): void {
            window.dark = Theme.dark;
        }
    }
    Connections {
        target: Clusters

        function onCreated(session: ConsoleSession): void {
            frame.createObject(frames, {
                "session": session
            });
        }
    }
    Component {
        id: frame

        ClusterFrame {}
    }
    FocusScope {
        id: frames

        anchors.fill: parent
        focus: true

        ClusterFrame {
            session: window.session
        }
        SshPromptDialog {}
    }
    OnDemand {
        id: kubeconfig

        sourceComponent: KubeconfigDialog {}
    }
    CloseGuard {
        id: guard

        frames: frames
    }
    DropArea {
        function captures(urls: var): var {
            return Array.from(urls).filter(url => String(url).endsWith(".qdcapture"));
        }

        anchors.fill: parent
        // Other files are left to the drop areas of the views.
        onEntered: drag => drag.accepted = captures(drag.urls).length > 0
        onDropped: drop => captures(drop.urls).forEach(url => Clusters.openCapture(url))
    }
}
