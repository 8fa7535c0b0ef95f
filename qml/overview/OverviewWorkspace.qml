// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The landing page: health, the picture of the cluster, incidents, applications, events and usage.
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
    readonly property int cardCount: overview.cardCount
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
            onTriggered: picture.forceActiveFocus(Qt.TabFocusReason)
        },
        Command {
            text: qsTr("Go to recent events")
            shortcut: "E"
            onTriggered: eventList.view.forceActiveFocus(Qt.TabFocusReason)
        }
    ]
    keyHelp: [
        {"keys": "← ↑ ↓ →", "what": qsTr("Move in a list, a chart or the map")},
        {"keys": "Space", "what": qsTr("Fix a problem, or enter or leave a node on the map")},
        {"keys": "D", "what": qsTr("Drain the selected node")},
        {"keys": "V", "what": qsTr("Move the selected workload's volume")},
        {"keys": "Enter", "what": qsTr("Open the selected object")}
    ]

    onCardCountChanged: collection.restart()
    // The page scrolls when it has several incidents.
    Window.onActiveFocusItemChanged: {
        const item = workspace.Window.activeFocusItem;
        if (!item || !workspace.activeFocus || item.height >= flick.height)
            return;
        const top = item.mapToItem(flick.contentItem, 0, 0).y;
        flick.contentY = Math.min(top, Math.max(flick.contentY, top + item.height - flick.height));
    }

    // Building the cards leaves much garbage. A collection takes longer than a frame, so it is
    // better done now than during the motion of the first incident.
    Timer {
        id: collection

        interval: 500
        onTriggered: gc()
    }
    OverviewModel {
        id: overview

        objectName: "overviewModel"
        session: workspace.session
        active: workspace.visible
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
        contentHeight: page.height + Theme.lg * 2
        interactive: contentHeight > height

        Column {
            id: page

            x: Math.round((flick.width - width) / 2)
            y: Theme.lg
            width: Math.min(Theme.maxPageWidth, flick.width - Theme.lg * 2)
            spacing: workspace.gap

            HealthStrip {
                width: parent.width
                session: workspace.session
                summary: workspace.summary
                problem: workspace.problems[0]?.title ?? ""
                operation: applications.deploying ? qsTr("Deploying %1").arg(applications.deploying)
                                                  : overview.operations[0]?.title ?? ""
            }
            // Above the incidents, so that it keeps its place when one begins.
            ClusterPicture {
                id: picture

                width: parent.width
                session: workspace.session
                model: overview
            }
            IncidentList {
                id: problems

                objectName: "attentionList"
                width: parent.width
                session: workspace.session
                rows: workspace.unchecked === "" ? workspace.problems : workspace.problems.concat([{
                    "tone": Tone.Neutral,
                    "title": qsTr("Some checks could not run"),
                    "detail": workspace.unchecked
                }])
            }
            Column {
                // Its button would compete with those of an outage.
                visible: !(workspace.summary.errors > 0)

                NextSteps {
                    width: page.width
                    session: workspace.session
                    summary: workspace.summary
                }
            }
            Item {
                id: lists

                // The lists fill the screen, and the charts too if there is room for them.
                readonly property real room: flick.height - y - Theme.lg * 2

                width: parent.width
                height: Math.max(250, lists.room > 480 ? lists.room - usage.height - workspace.gap
                                                       : lists.room)

                OverviewApplications {
                    id: applications

                    objectName: "overviewApplications"
                    width: Math.round(page.width * 0.55)
                    height: parent.height
                    session: workspace.session
                    summary: workspace.summary
                }
                FindingList {
                    id: operations

                    objectName: "operationList"
                    x: applications.width + workspace.gap
                    width: page.width - x
                    height: Math.min(implicitHeight, headHeight + Theme.md
                                     + rowHeight * (lists.height > 400 ? 4 : 2))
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
                    x: operations.x
                    y: operations.visible ? operations.height + workspace.gap : 0
                    width: operations.width
                    height: parent.height - y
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
            }
            Rectangle {
                id: usage

                width: parent.width
                height: Math.round(Math.max(136, flick.height * 0.16)) + usageRange.height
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
