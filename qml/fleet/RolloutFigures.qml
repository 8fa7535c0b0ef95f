// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The health counts of a rollout, and how many of its units have each version.
Column {
    id: figures

    required property var task // see FleetTasks.rows
    readonly property int healthy: figures.task.healthy ?? 0
    readonly property int unhealthy: figures.task.unhealthy ?? 0
    readonly property var counts: [
        [qsTr("Canaries"), figures.task.canary ?? 0, Theme.text],
        [qsTr("Healthy"), figures.healthy, figures.healthy > 0 ? Theme.good : Theme.text],
        [qsTr("Unhealthy"), figures.unhealthy, figures.unhealthy > 0 ? Theme.bad : Theme.text],
        [qsTr("Pending"), (figures.task.all ?? 0) - figures.healthy - figures.unhealthy, Theme.text]
    ].slice(figures.task.canary > 0 ? 0 : 1)

    spacing: Theme.md

    Row {
        spacing: Theme.sm

        Repeater {
            model: figures.counts.length

            Rectangle {
                id: tile

                required property int index
                readonly property var count: figures.counts[tile.index] ?? ["", 0, Theme.text]

                width: (figures.width + Theme.sm) / figures.counts.length - Theme.sm
                height: 54
                radius: Theme.radiusSmall
                color: Theme.sunken
                Accessible.role: Accessible.StaticText
                Accessible.name: tile.count[0] + ": " + tile.count[1]

                Column {
                    x: Theme.md
                    anchors.verticalCenter: parent.verticalCenter

                    UiText {
                        text: Format.grouped(tile.count[1])
                        color: tile.count[2]
                        font.pixelSize: Theme.heading
                        font.weight: Font.DemiBold
                        Accessible.ignored: true
                    }
                    NoteText {
                        text: tile.count[0]
                        Accessible.ignored: true
                    }
                }
            }
        }
    }
    FieldGrid {
        width: parent.width
        fields: (figures.task.versions ?? []).map(version => ({
            "label": version.isNew ? qsTr("New version") : qsTr("Previous version"),
            "value": qsTr("%1 on %2 of %3").arg(version.hash).arg(version.count).arg(
                         figures.task.all)
        }))
    }
}
