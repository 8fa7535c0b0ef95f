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
        headline: "No quorum"
        detail: banner.session.staleness.noQuorumDetail + " Changes cannot be made."
    }
    BannerLine {
        objectName: "alarmBanner"
        width: parent.width
        visible: banner.connected && banner.alarms.length > 0
        headline: {
            if (banner.alarms.some(alarm => alarm.kind === "NoSpace"))
                return "Disk full";
            return "Store alarm";
        }
        detail: {
            const first = banner.alarms.find(alarm => alarm.kind === "NoSpace") ?? banner.alarms[0];
            const more = banner.alarms.length - 1;
            return (first?.text ?? "") + (more > 0 ? ` (and ${more} more in the Raft view)` : "");
        }
    }
}
