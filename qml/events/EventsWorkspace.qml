// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The cluster's events, as a timeline and as a list.
Workspace {
    id: workspace

    // The lowest severity that is shown.
    property string severity: "Info"
    property bool showsTimeline: Preferences.value("events/timeline", true)
    readonly property var severities: ["Info", "Warning", "Error"]
    readonly property var severityNames: [qsTr("All"), qsTr("Warning"), qsTr("Error")]

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function clearScope(): void {
        workspace.severity = "Info";
        timeline.choosePreset(0);
    }
    function reveal(kind: string, key: string, node: string): void {
        workspace.clearScope();
        logs.events.filter = key || node;
    }

    title: qsTr("Events")
    mainTable: pane.table
    keyHelp: [
        {
            "keys": "← →, ↑ ↓",
            "what": qsTr("Timeline: previous or next event, or lane")
        },
        {
            "keys": "Shift ← →",
            "what": qsTr("Timeline: pan")
        },
        {
            "keys": "Home, End",
            "what": qsTr("Timeline: reset, or go to now")
        },
        {
            "keys": "Esc",
            "what": qsTr("Close the details, or clear the selected time range")
        }
    ]
    commands: [
        Command {
            text: qsTr("Switch between timeline and list")
            shortcut: "T"
            enabled: timeline.visible
            onTriggered: (timeline.activeFocus ? pane.table : timeline.chart).forceActiveFocus()
        },
        Command {
            text: qsTr("Zoom in")
            glyph: "plus"
            shortcut: "+"
            enabled: timeline.visible
            onTriggered: timeline.zoomBy(0.5)
        },
        Command {
            text: qsTr("Zoom out")
            glyph: "minus"
            shortcut: "-"
            enabled: timeline.visible
            onTriggered: timeline.zoomBy(2)
        },
        Command {
            text: qsTr("Select the visible time range")
            shortcut: "S"
            enabled: timeline.visible
            onTriggered: timeline.select(timeline.chart.from, timeline.chart.to)
        },
        Command {
            text: qsTr("Show timeline")
            checked: workspace.showsTimeline
            onTriggered: {
                workspace.showsTimeline = !workspace.showsTimeline;
                Preferences.setValue("events/timeline", workspace.showsTimeline);
                timeline.choosePreset(0);
            }
        },
        Command {
            text: qsTr("Show only problems")
            shortcut: "P"
            checked: workspace.severity !== "Info"
            onTriggered: workspace.severity = workspace.severity === "Info" ? "Warning" : "Info"
        },
        Command {
            id: exportCommand

            text: qsTr("Export events…")
            glyph: "download"
            shortcut: "X"
            enabled: logs.events.count > 0
            onTriggered: pane.beginExport()
        }
    ]
    Keys.onEscapePressed: timeline.selection = null

    EventsModel {
        id: logs

        session: workspace.session
        shown: workspace.visible ? "events" : ""
        scope: ({
                "from": timeline.range.from,
                "to": timeline.range.to,
                "severity": workspace.severities.slice(
                                workspace.severities.indexOf(workspace.severity))
            })
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: pane.summary

        Segmented {
            objectName: "eventSeverity"
            anchors.verticalCenter: parent.verticalCenter
            label: qsTr("Minimum severity")
            value: workspace.severity
            choices: workspace.severityNames.map((text, index) => ({
                        "value": workspace.severities[index],
                        "text": text
                    }))
            onChosen: value => workspace.severity = value
        }
        TableFilter {
            id: filter

            objectName: "eventFilter"
            width: 260
            label: qsTr("Filter events")
            placeholderText: filter.label
            model: logs.events
            onDismissed: pane.table.forceActiveFocus()
        }
        UiButton {
            glyph: "download"
            text: qsTr("Export")
            enabled: exportCommand.enabled
            onClicked: pane.beginExport()
        }
    }
    TimelinePane {
        id: timeline

        objectName: "timelinePane"
        anchors.top: bar.bottom
        width: parent.width
        height: timeline.visible ? timeline.implicitHeight : 0
        maxHeight: workspace.height * 0.42
        visible: workspace.showsTimeline && logs.events.phase === LiveTable.Ready
        logs: logs
        onOpened: key => pane.openObject(key)
    }
    LogPane {
        id: pane

        objectName: "eventLog"
        anchors.top: timeline.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        logs: logs
        model: logs.events
        label: qsTr("Events")
        isScoped: timeline.isRestricted || workspace.severity !== "Info"
        placeholder.loadingTitle: qsTr("Loading events")
        placeholder.failedTitle: qsTr("Cannot load events")
        placeholder.emptyTitle: pane.isScoped ? qsTr("No matching events") : qsTr("No events")
        placeholder.emptyText: pane.isScoped ? "" : qsTr("Events are kept for seven days.")
        titleColumn: EventsModel.EventKind
        onScopeCleared: workspace.clearScope()
        extraActions: RowAction {
            text: qsTr("Show events of this object")
            glyph: "filter"
            bulk: false
            onTriggered: keys => logs.events.filter = logs.events.record(keys[0]).subject ?? ""
        }
        columns: [
            {
                "title": qsTr("Time"),
                "column": EventsModel.EventTime,
                "width": 170,
                "kind": "mono",
                "quiet": true
            },
            {
                "title": qsTr("Kind"),
                "column": EventsModel.EventKind,
                "width": 180,
                "kind": "state"
            },
            {
                "title": qsTr("Object"),
                "column": EventsModel.EventSubject,
                "width": 200,
                "kind": "text",
                "from": 1300
            },
            {
                "title": qsTr("Node"),
                "column": EventsModel.EventNode,
                "width": 120,
                "kind": "text",
                "from": 760
            },
            {
                "title": qsTr("Message"),
                "column": EventsModel.EventMessage,
                "width": 0,
                "kind": "text"
            }
        ]
    }
}
