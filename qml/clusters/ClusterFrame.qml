// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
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
