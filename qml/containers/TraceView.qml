// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The busiest processes and the latest commands of a trace.
Item {
    id: view

    required property ContainerTrace trace
    // For a trace that can cover several containers.
    property bool showsContainers: false
    property string order: "cpu"
    readonly property int maxProcesses: 100
    readonly property var processes: Array.from(view.trace.processes)
        .sort((a, b) => b[view.order] - a[view.order] || a.pid - b.pid).slice(0, view.maxProcesses)
    readonly property var commands: view.trace.commands
    readonly property var unavailable: view.trace.unavailable

    component Cell: UiText {
        width: 96
        height: Theme.rowHeight
        horizontalAlignment: Text.AlignRight
        Accessible.ignored: true
    }
    component Heading: Cell {
        color: Theme.textMuted
        font.pixelSize: Theme.small
    }

    function figure(process: var, source: string): string {
        const value = process[source];
        if (value === undefined || value < 0 || source in view.unavailable)
            return qsTr("n/a");
        return source === "cpu" ? value.toFixed(1) + "%" : qsTr("%1/s").arg(Format.bytes(value));
    }
    function notice(source: string, sentence: string): string {
        return source in view.unavailable ? sentence.arg(view.unavailable[source]) : "";
    }
    function named(row: var, text: string): string {
        return Format.oneLine(view.showsContainers ? row.container + ": " + text : text);
    }

    NoticeStrip {
        id: notices

        width: parent.width
        lines: [
            view.notice("cpu", qsTr("CPU usage is not available. %1")),
            view.notice("io", qsTr("File I/O is not available. %1")),
            view.notice("network", qsTr("Network I/O is not available. %1")),
            view.notice("commands", qsTr("Commands are not available. %1")),
            view.trace.lost > 0 ? qsTr("Dropped records: %1").arg(view.trace.lost) : ""
        ]
    }
    Column {
        id: content

        readonly property real listHeight: (content.height - orders.height - headings.height
                                            - commandsTitle.height - content.spacing * 4) / 2

        anchors.fill: parent
        anchors.margins: Theme.lg
        anchors.topMargin: notices.height + Theme.sm
        spacing: Theme.xs

        SectionTitle {
            width: parent.width
            height: orders.height
            text: qsTr("Top processes")

            Segmented {
                id: orders

                objectName: "traceOrder"
                anchors.right: parent.right
                label: qsTr("Sort the processes by")
                choices: [
                    {
                        "value": "cpu",
                        "text": qsTr("CPU")
                    },
                    {
                        "value": "io",
                        "text": qsTr("File I/O")
                    },
                    {
                        "value": "network",
                        "text": qsTr("Network")
                    }
                ]
                value: view.order
                onChosen: value => view.order = value
            }
        }
        Row {
            id: headings

            readonly property real nameWidth: content.width - Theme.md - 64 * 2 - 96 * 2

            Heading {
                width: headings.nameWidth
                horizontalAlignment: Text.AlignLeft
                text: qsTr("Process")
            }
            Heading { width: 64; text: qsTr("Node PID") }
            Heading { width: 64; text: qsTr("CPU") }
            Heading { text: qsTr("File I/O") }
            Heading { text: qsTr("TCP") }
        }
        // The models are counts, so that a new sample keeps the delegates and the scroll position.
        ListView {
            width: parent.width + Theme.md // for the scroll bar
            height: content.listHeight
            clip: true
            model: view.processes.length
            ScrollBar.vertical: UiScrollBar {}

            delegate: Row {
                id: processRow

                required property int index
                readonly property var process: view.processes[processRow.index] ?? ({})

                Accessible.role: Accessible.ListItem
                Accessible.name: qsTr("%1, PID %2: CPU %3, file I/O %4, network I/O %5")
                    .arg(processRow.process.name).arg(pid.text).arg(cpu.text).arg(io.text)
                    .arg(network.text)

                Cell {
                    width: headings.nameWidth
                    horizontalAlignment: Text.AlignLeft
                    text: view.named(processRow.process,
                                     processRow.process.command || processRow.process.name || "")
                }
                Cell { id: pid; width: 64; text: String(processRow.process.pid ?? "") }
                Cell { id: cpu; width: 64; text: view.figure(processRow.process, "cpu") }
                Cell { id: io; text: view.figure(processRow.process, "io") }
                Cell { id: network; text: view.figure(processRow.process, "network") }
            }
        }
        SectionTitle {
            id: commandsTitle

            width: parent.width
            text: qsTr("Commands")
            note: {
                if ("commands" in view.unavailable)
                    return qsTr("n/a");
                return view.commands.length > 0 ? qsTr("Newest first")
                                                : qsTr("None since the trace began");
            }
        }
        ListView {
            width: parent.width + Theme.md // for the scroll bar
            height: content.listHeight
            clip: true
            spacing: Theme.xs
            model: view.commands.length
            ScrollBar.vertical: UiScrollBar {}

            delegate: UiText {
                required property int index
                readonly property var entry: view.commands[index]

                width: content.width
                mono: true
                wrapMode: Text.Wrap
                text: entry ? [Qt.formatTime(entry.time, "HH:mm:ss"), entry.user,
                               view.named(entry, entry.command)].join("  ") : ""
            }
        }
    }
}
