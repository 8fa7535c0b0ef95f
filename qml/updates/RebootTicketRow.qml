// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// A machine that holds the reboot lock or waits for it.
RowLayout {
    id: row

    required property UpdateActions actions
    required property string group
    required property var ticket
    // In the queue; 0 for a holder.
    required property int position
    required property real now
    readonly property string name: row.ticket.nodeName || (row.ticket.node ?? "")

    function unlock(): void {
        const request = { "group": row.group, "holder": row.ticket.node };
        row.actions.confirmCall("rebootlock.unlock", request, {
            "title": qsTr("Release this machine's slot?"), "subject": row.name, "danger": true,
            "text": qsTr("The next machine in the queue may reboot while this one is still down."),
            "actText": qsTr("Unlock"), "done": qsTr("Released the slot of %1").arg(row.name)
        });
    }

    spacing: Theme.md

    Item {
        Layout.preferredWidth: 110

        StatePill {
            anchors.verticalCenter: parent.verticalCenter
            tone: row.position > 0 ? Tone.Neutral : Tone.Busy
            text: row.position > 0 ? qsTr("position %1").arg(row.position)
                                   : Format.oneLine(row.ticket.phase || qsTr("holding"))
        }
    }
    UiText {
        Layout.preferredWidth: 160
        text: Format.oneLine(row.name)
        font.weight: Font.DemiBold
    }
    UiText {
        Layout.fillWidth: true
        text: Format.oneLine(row.ticket.reason ?? "")
        color: Theme.textMuted
    }
    UiText {
        text: row.ticket.since ? Format.span((row.now - row.ticket.since) / 1000) : ""
        mono: true
    }
    UiButton {
        danger: row.position === 0
        text: row.position === 0 ? qsTr("Unlock") : qsTr("Cancel")
        enabled: row.actions.model.mayChange && (row.position === 0 || !!row.ticket.nodeName)
        onClicked: row.position === 0 ? row.unlock() : row.actions.model.act(
            "update.cancelReboot", { "node": row.ticket.node },
            qsTr("Cancelled the reboot of %1").arg(row.name),
            qsTr("Cannot cancel the reboot of %1").arg(row.name))
    }
}
