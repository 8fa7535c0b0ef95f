// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// One session's shell. While it is hidden, its failures are reported in the visible one.
Shell {
    id: frame

    function report(title: string, text: string): void {
        if (frame.session !== Clusters.current && !frame.session.recorded)
            Clusters.current.failed(
                qsTr("Cluster %1: %2").arg(frame.session.profile).arg(title), text);
    }

    objectName: "shell"
    anchors.fill: parent
    visible: frame.session === Clusters.current
    enabled: frame.visible
    focus: frame.visible

    Loader {
        anchors.bottom: parent.bottom
        width: parent.width
        active: frame.session.kubernetesOnly && frame.session.notice !== ""
        sourceComponent: SelectableText {
            padding: Theme.lg
            text: qsTr("Waiting for the credential plug-in:") + "\n"
                  + PlainText.visible(frame.session.notice.split(/\r?\n/).slice(-12).join("\n"))
            Accessible.role: Accessible.AlertMessage
            Accessible.name: text

            Rectangle {
                z: -1
                anchors.fill: parent
                color: Theme.ground
                border.color: Theme.line
            }
        }
    }
    SessionWork {
        session: frame.session
    }
    Connections {
        target: frame.session

        function onFailed(what: string, why: string): void {
            if (frame.connected)
                frame.report(what, why);
            else if (frame.session !== Clusters.current)
                Clusters.current.failed(what, why);
        }
        function onNotify(tone: int, title: string, text: string): void {
            if (tone === Tone.Bad || tone === Tone.Warn)
                frame.report(title, text);
        }
    }
}
