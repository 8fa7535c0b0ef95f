// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The cluster's events, and the audit log.
Workspace {
    id: workspace

    property string tab: "events"
    readonly property LogPane pane: workspace.tab === "audit" ? auditPane : eventPane
    readonly property LiveTable table: workspace.pane.model

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }

    title: "Events"
    keyHelp: [
        {
            "keys": "↑ ↓",
            "what": "Select a row"
        },
        {
            "keys": "Esc",
            "what": "Close the details"
        }
    ]

    EventsModel {
        id: logs

        session: workspace.session
        shown: workspace.visible ? workspace.tab : ""
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: {
            if (workspace.table.phase !== LiveTable.Ready)
                return "";
            return workspace.table.count + " of " + workspace.table.total + " shown";
        }

        Segmented {
            objectName: "eventTabs"
            anchors.verticalCenter: parent.verticalCenter
            label: "Log"
            value: workspace.tab
            choices: [
                {
                    "value": "events",
                    "text": "Events"
                },
                {
                    "value": "audit",
                    "text": "Audit log"
                }
            ]
            onChosen: value => {
                const text = workspace.table.filter;
                workspace.tab = value;
                workspace.table.filter = text;
            }
        }
        TableFilter {
            id: filter

            objectName: "eventFilter"
            width: 260
            label: "Filter " + workspace.pane.itemsName
            placeholderText: filter.label
            model: workspace.table
            onDismissed: workspace.pane.forceActiveFocus()
        }
    }
    LogPane {
        id: eventPane

        objectName: "eventLog"
        anchors.fill: parent
        anchors.topMargin: bar.height
        visible: workspace.tab === "events"
        focus: true
        model: logs.events
        itemsName: "events"
        glyph: workspace.glyph
        emptyText: "Nothing has happened in the last seven days."
        titleColumn: EventsModel.EventKind
        columns: [
            {
                "title": "Time",
                "column": EventsModel.EventTime,
                "width": 170,
                "kind": "mono",
                "quiet": true
            },
            {
                "title": "Kind",
                "column": EventsModel.EventKind,
                "width": 160,
                "kind": "state"
            },
            {
                "title": "Node",
                "column": EventsModel.EventNode,
                "width": 120,
                "kind": "text",
                "from": 760
            },
            {
                "title": "Message",
                "column": EventsModel.EventMessage,
                "width": 0,
                "kind": "text"
            }
        ]
    }
    LogPane {
        id: auditPane

        objectName: "auditLog"
        anchors.fill: parent
        anchors.topMargin: bar.height
        visible: workspace.tab === "audit"
        model: logs.audit
        itemsName: "audit records"
        glyph: workspace.glyph
        emptyText: "No change has been requested in the last seven days."
        titleColumn: EventsModel.AuditAction
        columns: [
            {
                "title": "Time",
                "column": EventsModel.AuditTime,
                "width": 170,
                "kind": "mono",
                "quiet": true
            },
            {
                "title": "Result",
                "column": EventsModel.AuditResult,
                "width": 100,
                "kind": "state"
            },
            {
                "title": "Caller",
                "column": EventsModel.AuditCaller,
                "width": 150,
                "kind": "text",
                "from": 720
            },
            {
                "title": "Action",
                "column": EventsModel.AuditAction,
                "width": 140,
                "kind": "mono"
            },
            {
                "title": "Target",
                "column": EventsModel.AuditTarget,
                "width": 0,
                "kind": "text"
            },
            {
                "title": "Details",
                "column": EventsModel.AuditDetails,
                "width": 0,
                "kind": "text",
                "quiet": true,
                "from": 900
            }
        ]
    }
}
