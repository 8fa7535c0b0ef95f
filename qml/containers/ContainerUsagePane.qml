// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Charts of a running container's resource usage. The node samples only while they are visible.
Item {
    id: pane

    required property ConsoleSession session
    required property var container
    required property bool stale
    readonly property bool running: ["Running", "Paused"].includes(pane.container.state)

    ContainerUsageHistory {
        id: usage

        session: pane.session
        container: pane.visible && pane.running ? pane.container : ({})
    }
    DetailBody {
        anchors.fill: parent
        visible: !placeholder.visible
        least: charts.height + Theme.lg

        Column {
            id: charts

            readonly property real chartHeight: Math.max(
                120, Math.min(220, (pane.height - lastHour.height - Theme.sm * 3 - Theme.lg) / 3))

            x: Theme.lg
            width: pane.width - Theme.lg * 2
            spacing: Theme.sm

            UsageCharts {
                id: lastHour

                width: parent.width
                session: pane.session
                kind: "container"
                node: pane.container.node ?? ""
                name: pane.container.name ?? ""
            }
            UseChart {
                width: parent.width
                height: charts.chartHeight
                title: qsTr("CPU")
                use: usage.cpu
                samples: usage.samples
                decimals: 1
            }
            UseChart {
                width: parent.width
                height: charts.chartHeight
                title: qsTr("Memory")
                use: usage.memory
                samples: usage.samples
                legend: series.length > 1
                note: usage.memoryText
                decimals: 1
            }
            UseChart {
                width: parent.width
                height: charts.chartHeight
                title: qsTr("Network")
                use: usage.network
                samples: usage.samples
                legend: true
                note: words.join(", ") + " " + unit
                decimals: 1
            }
        }
    }
    StateView {
        id: placeholder

        anchors.fill: parent
        visible: !pane.running || pane.stale || usage.loading || usage.errorText !== ""
        kind: !pane.running ? "empty" : pane.stale || usage.errorText !== "" ? "error" : "loading"
        glyph: "pulse"
        title: {
            if (!pane.running)
                return qsTr("The container is not running");
            return kind === "error" ? qsTr("Cannot measure the usage")
                                    : qsTr("Waiting for the first sample");
        }
        text: {
            if (!pane.running)
                return qsTr("Start it to see its CPU, memory and network usage.");
            return pane.stale ? qsTr("The container's state is out of date.") : usage.errorText;
        }
        actionText: usage.errorText !== "" ? qsTr("Retry") : ""
        onAction: usage.reload()
    }
}
