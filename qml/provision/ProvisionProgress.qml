// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Each machine's role, checks and step, and the output of the selected one.
Column {
    id: progress

    required property ProvisionModel wizard
    required property bool hasRoles
    readonly property var machines: progress.wizard.machines

    width: parent.width
    spacing: Theme.md

    UiList {
        width: parent.width
        height: Math.min(contentHeight, progress.Window.height * 0.36)
        spacing: Theme.sm
        model: progress.machines.length
        Accessible.name: qsTr("Machines")

        delegate: Flow {
            id: row

            required property int index
            readonly property var machine: progress.machines[row.index] ?? ({})

            width: progress.width - Theme.md
            spacing: Theme.xs

            LinkRow {
                width: row.width - (role.visible ? role.width + Theme.md : 0)
                text: row.machine.name ?? ""
                note: row.machine.step ?? ""
                tone: row.machine.tone ?? Tone.Neutral
                checked: output.visible && progress.wizard.selected === row.index
                onClicked: progress.wizard.selected = row.index
            }
            Segmented {
                id: role

                objectName: "provision.role" + (row.index + 1)
                visible: progress.hasRoles && progress.wizard.phase < ProvisionModel.Applying
                label: qsTr("Role")
                choices: [{"value": "voter", "text": qsTr("Voter")},
                          {"value": "worker", "text": qsTr("Worker")}]
                value: row.machine.worker ? "worker" : "voter"
                onChosen: value => progress.wizard.setWorker(row.index, value === "worker")
            }
            ErrorText { leftPadding: 22; text: row.machine.facts ?? ""; color: Theme.textMuted }
            ErrorText { leftPadding: 22; text: row.machine.warnings ?? ""; color: Theme.warn }
            ErrorText { leftPadding: 22; text: row.machine.error ?? "" }
        }
    }
    Divider { width: parent.width; visible: output.visible }
    UiFlickable {
        id: output

        visible: log.text !== ""
        width: parent.width
        height: progress.Window.height * 0.2
        contentHeight: log.height
        onContentHeightChanged: output.contentY = Math.max(0, log.height - output.height)

        SelectableText { id: log; width: output.width; text: progress.wizard.log }
    }
}
