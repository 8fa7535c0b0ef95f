// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Reports a lost quorum and active store alarms above every workspace.
Column {
    id: banner

    required property ConsoleSession session
    readonly property bool connected: banner.session.link === ConsoleSession.Live
    readonly property var alarms: banner.session.raft.alarms

    BannerLine {
        objectName: "quorumBanner"
        width: parent.width
        visible: banner.connected && banner.session.staleness.noQuorum
        headline: qsTr("No quorum")
        detail: qsTr("%1 Changes cannot be made.").arg(banner.session.staleness.noQuorumDetail)
    }
    BannerLine {
        objectName: "alarmBanner"
        width: parent.width
        visible: banner.connected && banner.alarms.length > 0
        headline: {
            if (banner.alarms.some(alarm => alarm.kind === "NoSpace"))
                return qsTr("Disk full");
            return qsTr("Store alarm");
        }
        detail: {
            const first = banner.alarms.find(alarm => alarm.kind === "NoSpace") ?? banner.alarms[0];
            const more = banner.alarms.length - 1;
            const text = first?.text ?? "";
            return more > 0 ? qsTr("%1 (and %2 more in the Raft view)").arg(text).arg(more) : text;
        }
    }
}
