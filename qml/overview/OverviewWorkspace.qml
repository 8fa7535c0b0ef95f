// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The landing page: health, incidents, applications, the cluster map, usage and events.
Workspace {
    id: workspace

    readonly property ExtensionStatus extensions: ExtensionStatus {
        extensions: workspace.session.script.extensions
    }
    readonly property var alerts: workspace.extensions.unsilenced.map(alert => ({
        "tone": alert.severity === "error" ? Tone.Bad : Tone.Warn,
        "title": alert.title,
        "detail": alert.stale ? qsTr("%1 (last known)").arg(alert.text) : alert.text,
        "aside": qsTr("Alert"),
        "kind": alert.kind || "script",
        "key": alert.kind ? alert.key : ":alerts",
        "node": ""
    }))
    readonly property var summary: {
        const errors = workspace.alerts.filter(alert => alert.tone === Tone.Bad).length;
        return Object.assign({}, overview.summary, {
            "errors": (overview.summary.errors ?? 0) + errors,
            "warnings": (overview.summary.warnings ?? 0) + workspace.alerts.length - errors
        });
    }
    readonly property var problems: {
        const all = Array.from(overview.problems).concat(workspace.alerts);
        return [Tone.Bad, Tone.Warn, Tone.Neutral]
            .reduce((rows, tone) => rows.concat(all.filter(row => row.tone === tone)), []);
    }
    readonly property var history: usageModel.history
    readonly property var events: recent.rows
    readonly property int gap: Theme.md
    readonly property bool stale: workspace.session.staleness.stale
    readonly property string unchecked: workspace.summary.unchecked ?? ""

    // The list has no columns for the kind and the node, so the title adds what the message omits.
    function eventTitle(event: var): string {
        const actions = {
            "reboot.queued": qsTr("Reboot queued: %1"),
            "reboot.started": qsTr("Preparing to reboot: %1"),
            "reboot.postponed": qsTr("Reboot postponed: %1"),
            "reboot.rebooting": event.message.startsWith("Rebooting") ? "" : qsTr("Rebooting: %1")
        };
        const text = actions[event.kind] ? actions[event.kind].arg(event.message) : event.message;
        const words = event.message.split(/[^\w.-]+/).map(word => word.replace(/\.$/, ""));
        return !event.node || words.includes(event.node) ? text : event.node + ": " + text;
    }
    function eventTime(time: real): string {
        const isRecent = (workspace.history.end ?? Date.now()) - time < 20 * 3600000;
        return Qt.formatDateTime(new Date(time), isRecent ? "HH:mm" : "MM-dd HH:mm");
    }

    title: qsTr("Overview")
    commands: [
        Command {
            text: qsTr("Go to problems")
            shortcut: "A"
            onTriggered: problems.focusCard(0)
        },
        Command {
            text: qsTr("Go to the cluster map")
            shortcut: "M"
            onTriggered: mapPanel.view.forceActiveFocus(Qt.TabFocusReason)
        },
        Command {
            text: qsTr("Go to recent events")
            shortcut: "E"
            onTriggered: eventList.view.forceActiveFocus(Qt.TabFocusReason)
        },
        Command {
            text: overview.byMemory ? qsTr("Size the map by CPU") : qsTr("Size the map by memory")
            shortcut: "S"
            onTriggered: overview.byMemory = !overview.byMemory
        }
    ]
    keyHelp: [
        {"keys": "← ↑ ↓ →", "what": qsTr("Move in a list, a chart or the map")},
        {"keys": "Space", "what": qsTr("Fix a problem, or enter or leave a node on the map")},
        {"keys": "Enter", "what": qsTr("Open the selected object")}
    ]

    // The page scrolls when it has several incidents.
    Window.onActiveFocusItemChanged: {
        const item = workspace.Window.activeFocusItem;
        if (!item || !workspace.activeFocus || item.height >= flick.height)
            return;
        const top = item.mapToItem(flick.contentItem, 0, 0).y;
        flick.contentY = Math.min(top, Math.max(flick.contentY, top + item.height - flick.height));
    }

    OverviewModel {
        id: overview

        objectName: "overviewModel"
        session: workspace.session
        active: workspace.visible
        Component.onCompleted: byMemory = Preferences.value("overview/sizeBy", "memory") !== "cpu"
        onByMemoryChanged: Preferences.setValue("overview/sizeBy", byMemory ? "memory" : "cpu")
    }
    UsageHistoryModel {
        id: usageModel

        session: workspace.session
        active: workspace.visible
        kind: "cluster"
    }
    RecentEvents {
        id: recent

        session: workspace.session
        active: workspace.visible
    }
    UiFlickable {
        id: flick

        anchors.fill: parent
        contentHeight: page.height + workspace.gap * 2
        interactive: contentHeight > height

        Item {
            id: page

            readonly property real sideWidth: Math.round(Math.max(280, Math.min(620, width * 0.34)))
            readonly property real mainWidth: width - sideWidth - workspace.gap

            x: workspace.gap
            y: workspace.gap
            width: flick.width - workspace.gap * 2
            height: Math.max(problems.isFlat ? 500 : mapPanel.y + 400,
                             flick.height - workspace.gap * 2)

            Column {
                id: head

                width: parent.width
                spacing: workspace.gap

                HealthStrip {
                    width: parent.width
                    session: workspace.session
                    summary: workspace.summary
                }
                IncidentList {
                    id: problems

                    objectName: "attentionList"
                    // Beside the map, where it leaves the whole page on the screen.
                    parent: isFlat ? applications : head
                    width: parent.width
                    session: workspace.session
                    rows: workspace.unchecked === "" ? workspace.problems
                                                     : workspace.problems.concat([{
                        "tone": Tone.Neutral,
                        "title": qsTr("Some checks could not run"),
                        "detail": workspace.unchecked
                    }])
                }
                Column {
                    // Its button would compete with those of an outage.
                    visible: !(workspace.summary.errors > 0) || problems.isFlat

                    NextSteps {
                        width: head.width
                        session: workspace.session
                        summary: workspace.summary
                    }
                }
            }
            OverviewApplications {
                id: applications

                objectName: "overviewApplications"
                clip: problems.isFlat
                y: head.height + workspace.gap
                width: page.sideWidth
                height: usage.y - y - workspace.gap
                view.visible: !problems.isFlat
                session: workspace.session
                summary: workspace.summary
            }
            FindingList {
                id: operations

                objectName: "operationList"
                anchors.top: applications.top
                anchors.right: parent.right
                width: mapPanel.width
                height: Math.min(implicitHeight,
                                 headHeight + Theme.md + rowHeight * (flick.height > 900 ? 5 : 2))
                visible: rows.length > 0
                session: workspace.session
                title: qsTr("In progress")
                note: workspace.stale ? qsTr("Last known") : rows.length
                rows: overview.operations
                emptyText: ""
            }
            FindingList {
                id: eventList

                objectName: "recentEvents"
                anchors.top: applications.bottom
                anchors.topMargin: workspace.gap
                anchors.bottom: parent.bottom
                width: page.sideWidth
                session: workspace.session
                title: qsTr("Recent events")
                rowHeight: 24
                rows: workspace.events.map(event => ({
                    "tone": event.tone,
                    "title": workspace.eventTitle(event),
                    "aside": workspace.eventTime(event.time),
                    "kind": event.link[0] || "events",
                    "key": event.link[1],
                    "node": event.link[2]
                }))
                emptyText: recent.error ? qsTr("Cannot load events: %1").arg(recent.error)
                           : workspace.summary.loading ?? true ? qsTr("Loading…")
                                                               : qsTr("No events.")
            }
            MapPanel {
                id: mapPanel

                anchors.top: operations.visible ? operations.bottom : head.bottom
                anchors.topMargin: workspace.gap
                anchors.right: parent.right
                anchors.bottom: usage.top
                anchors.bottomMargin: workspace.gap
                width: page.mainWidth
                session: workspace.session
                model: overview
            }
            Rectangle {
                id: usage

                anchors.right: parent.right
                anchors.bottom: parent.bottom
                width: page.mainWidth
                height: Math.round(Math.max(136, flick.height * 0.2)) + usageRange.height
                radius: Theme.radius
                color: Theme.surface
                border.color: Theme.line
                Accessible.role: Accessible.Grouping
                Accessible.name: qsTr("Usage history")

                UsageRange {
                    id: usageRange

                    x: Theme.lg
                    y: Theme.sm
                    model: usageModel
                }
                Row {
                    id: chartRow

                    anchors.fill: parent
                    anchors.margins: Theme.md
                    anchors.topMargin: Theme.md + usageRange.height
                    anchors.leftMargin: Theme.lg
                    anchors.rightMargin: Theme.lg
                    spacing: workspace.width > 1500 ? Theme.xl : Theme.lg

                    Repeater {
                        model: ["cpu", "memory", "disk", "network"]

                        UsageChart {
                            required property string modelData

                            width: Math.floor((chartRow.width - chartRow.spacing * 3) / 4)
                            height: chartRow.height
                            resource: modelData
                            model: usageModel
                            events: workspace.events.filter(event => event.tone !== Tone.Neutral
                                                       || event.kind === "leader.changed")
                            stale: workspace.session.link !== ConsoleSession.Live
                        }
                    }
                }
            }
        }
    }
}
