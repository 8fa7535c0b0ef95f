// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The audit log: who requested which change, and its result.
Workspace {
    id: workspace

    // The chosen value of each field, and the time range; see EventsModel.scope.
    property var scope: ({})
    property string timeError
    readonly property var facets: [["caller", qsTr("User")], ["action", qsTr("Action")],
        ["target", qsTr("Object")], ["result", qsTr("Result")], ["protocol", qsTr("Protocol")]]
    // The values that each field has in the log.
    property var values: ({})

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function restrict(field: string, value: var): void {
        workspace.scope = Object.assign({}, workspace.scope, {
            [field]: value
        });
    }
    function applyTimes(): void {
        const times = Array.from([since, until]).map(field => field.text.trim() === ""
                                                     ? ({}) : logs.parseTime(field.text));
        workspace.timeError = times[0].error ?? times[1].error ?? "";
        if (times[0].time > times[1].time)
            workspace.timeError = qsTr("The end time is before the start time.");
        if (workspace.timeError !== "")
            return;
        workspace.restrict("from", times[0].time ?? 0);
        workspace.restrict("to", times[1].time ?? 0);
    }
    function clearScope(): void {
        since.text = until.text = workspace.timeError = "";
        workspace.scope = {};
    }
    function loadValues(): void {
        const values = {};
        for (const facet of workspace.facets)
            values[facet[0]] = Array.from(logs.valuesOf(facet[0]));
        if (JSON.stringify(values) !== JSON.stringify(workspace.values))
            workspace.values = values;
    }
    function reveal(kind: string, key: string, node: string): void {
        workspace.clearScope();
        logs.audit.filter = key;
    }

    title: qsTr("Audit log")
    mainTable: pane.table
    commands: [
        Command {
            id: exportCommand

            text: qsTr("Export audit records…")
            glyph: "download"
            shortcut: "X"
            enabled: logs.audit.count > 0
            onTriggered: pane.beginExport()
        },
        Command {
            text: qsTr("Clear filters")
            enabled: pane.isScoped
            onTriggered: workspace.clearScope()
        }
    ]

    EventsModel {
        id: logs

        session: workspace.session
        shown: workspace.visible ? "audit" : ""
        scope: workspace.scope
    }
    Connections {
        target: logs.audit

        function onApplied(): void {
            Qt.callLater(workspace.loadValues);
        }
        function onPhaseChanged(): void {
            Qt.callLater(workspace.loadValues);
        }
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: pane.summary

        UiButton {
            objectName: "auditClear"
            visible: pane.isScoped
            text: qsTr("Clear filters")
            onClicked: workspace.clearScope()
        }
        TableFilter {
            id: filter

            objectName: "auditFilter"
            width: 260
            label: qsTr("Filter audit records")
            placeholderText: filter.label
            model: logs.audit
            onDismissed: pane.table.forceActiveFocus()
        }
        UiButton {
            glyph: "download"
            text: qsTr("Export")
            enabled: exportCommand.enabled
            onClicked: pane.beginExport()
        }
    }
    Row {
        id: fields

        readonly property real fieldWidth: Math.min(
            220, Math.floor((workspace.width - Theme.lg * 2 - fields.spacing * 6) / 7))

        anchors.top: bar.bottom
        x: Theme.lg
        topPadding: Theme.sm
        bottomPadding: Theme.md
        spacing: Theme.sm

        Repeater {
            model: workspace.facets

            FormChoice {
                required property var modelData

                objectName: "audit-" + modelData[0]
                width: fields.fieldWidth
                label: modelData[1]
                choices: [""].concat(workspace.values[modelData[0]] ?? []).map(value => ({
                            "id": value,
                            "name": value || qsTr("All")
                        }))
                value: workspace.scope[modelData[0]] ?? ""
                setsValue: false
                onChosen: value => workspace.restrict(modelData[0], value)
            }
        }
        FormField {
            id: since

            objectName: "auditSince"
            width: fields.fieldWidth
            label: qsTr("Since")
            example: qsTr("such as %1").arg("-1h")
            onAccepted: workspace.applyTimes()
        }
        FormField {
            id: until

            objectName: "auditUntil"
            width: fields.fieldWidth
            label: qsTr("Until")
            example: qsTr("such as %1").arg("19:30")
            onAccepted: workspace.applyTimes()
        }
    }
    NoticeStrip {
        id: notice

        anchors.top: fields.bottom
        width: parent.width
        tone: Tone.Bad
        lines: [workspace.timeError]
    }
    LogPane {
        id: pane

        objectName: "auditLog"
        anchors.top: notice.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        logs: logs
        model: logs.audit
        label: qsTr("Audit records")
        isScoped: Object.values(workspace.scope).some(Boolean)
        placeholder.loadingTitle: qsTr("Loading audit records")
        placeholder.failedTitle: qsTr("Cannot load the audit log")
        placeholder.emptyTitle: pane.isScoped ? qsTr("No matching audit records")
                                              : qsTr("No audit records")
        placeholder.emptyText: pane.isScoped ? "" : qsTr("Audit records are kept for seven days.")
        titleColumn: EventsModel.AuditAction
        extraFields: [
            {
                "label": qsTr("Node"),
                "value": logs.audit.currentCells[EventsModel.AuditNode] ?? ""
            }
        ]
        onScopeCleared: workspace.clearScope()
        extraActions: [
            RowAction {
                text: qsTr("Show records of this user")
                glyph: "filter"
                bulk: false
                onTriggered: keys => workspace.restrict("caller", logs.audit.record(keys[0]).caller)
            },
            RowAction {
                text: qsTr("Show records of this object")
                glyph: "filter"
                bulk: false
                onTriggered: keys => workspace.restrict("target", logs.audit.record(keys[0]).target)
            }
        ]
        columns: [
            {
                "title": qsTr("Time"),
                "column": EventsModel.AuditTime,
                "width": 170,
                "kind": "mono",
                "quiet": true
            },
            {
                "title": qsTr("Result"),
                "column": EventsModel.AuditResult,
                "width": 100,
                "kind": "state"
            },
            {
                "title": qsTr("User"),
                "column": EventsModel.AuditCaller,
                "width": 230,
                "kind": "text",
                "from": 720
            },
            {
                "title": qsTr("Action"),
                "column": EventsModel.AuditAction,
                "width": 150,
                "kind": "mono"
            },
            {
                "title": qsTr("Object"),
                "column": EventsModel.AuditTarget,
                "width": 0,
                "kind": "text"
            },
            {
                "title": qsTr("Protocol"),
                "column": EventsModel.AuditProtocol,
                "width": 100,
                "kind": "text",
                "from": 1000
            },
            {
                "title": qsTr("Details"),
                "column": EventsModel.AuditDetails,
                "width": 0,
                "kind": "text",
                "quiet": true,
                "from": 900
            }
        ]
    }
}
