// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// An update group: its rollout's state and progress, and its actions.
RowLayout {
    id: row

    required property UpdateActions actions
    required property var group
    readonly property bool stopped: row.group.state === "Paused" || row.group.state === "Halted"
                                    || row.group.cancelled === true
    readonly property var look: ({
        "Rolling": { "text": qsTr("Rolling out"), "tone": Tone.Busy },
        "Paused": { "text": qsTr("Paused"), "tone": Tone.Warn },
        "Halted": { "text": qsTr("Halted"), "tone": Tone.Bad },
        "Complete": { "text": qsTr("Complete"), "tone": Tone.Good }
    })[row.group.state] ?? ({
        "text": row.group.cancelled ? qsTr("Cancelled") : qsTr("Idle"), "tone": Tone.Neutral
    })
    readonly property StalenessModel staleness: row.actions.model.session.staleness
    readonly property string progress: {
        if (!row.group.instances)
            return qsTr("No machine has checked for updates");
        if (!row.group.targetVersion)
            return qsTr("Machines: %1").arg(row.group.instances);
        return [qsTr("%1 of %2 updated").arg(row.group.updated).arg(row.group.instances),
                row.group.inFlight ? qsTr("%1 in flight").arg(row.group.inFlight) : "",
                row.group.failed ? qsTr("%1 failed").arg(row.group.failed) : "",
                row.group.reason].filter(part => part).join(" · ");
    }

    height: 46
    spacing: Theme.sm

    Item {
        Layout.preferredWidth: 104

        StatePill {
            anchors.verticalCenter: parent.verticalCenter
            tone: row.look.tone
            text: row.look.text
        }
    }
    Column {
        Layout.preferredWidth: 170

        UiText {
            width: parent.width
            text: Format.oneLine(row.group.name ?? "")
            font.weight: Font.DemiBold
        }
        UiText {
            width: parent.width
            text: Format.oneLine(row.group.pinnedVersion
                ? qsTr("pinned to %1").arg(row.group.pinnedVersion)
                : qsTr("follows %1 %2").arg(row.group.channel).arg(row.group.targetVersion))
            color: row.group.pinnedVersion ? Theme.warn : Theme.textMuted
            font.pixelSize: Theme.small
        }
    }
    Column {
        Layout.fillWidth: true
        Layout.preferredWidth: 0
        Layout.rightMargin: Theme.lg
        spacing: Theme.xs

        ProgressLine {
            width: parent.width
            visible: row.group.instances > 0 && !!row.group.targetVersion
            done: row.group.updated ?? 0
            all: row.group.instances ?? 0
            tone: row.look.tone
        }
        NoteText {
            width: parent.width
            text: Format.oneLine(row.staleness.stale
                                 ? `${row.progress} (${row.staleness.ageText})` : row.progress)
        }
    }
    UiButton {
        objectName: "cancel-" + row.group.name
        visible: ["Rolling", "Paused", "Halted"].includes(row.group.state)
                 && !!row.group.targetVersion
        text: qsTr("Cancel…")
        enabled: row.actions.model.mayChange
        onClicked: row.actions.cancel(row.group)
    }
    UiButton {
        objectName: "pause-" + row.group.name
        text: row.stopped ? qsTr("Resume") : qsTr("Pause")
        enabled: row.actions.model.mayChange
        onClicked: row.stopped ? row.actions.resume(row.group) : row.actions.pause(row.group)
    }
    UiButton {
        objectName: "pin-" + row.group.name
        text: qsTr("Pin…")
        enabled: row.actions.model.mayAdminister
        onClicked: row.actions.pin(row.group)
    }
    UiButton {
        objectName: "policy-" + row.group.name
        text: qsTr("Policy…")
        enabled: row.actions.model.mayAdminister
        onClicked: row.actions.editPolicy(row.group)
    }
}
