// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A collection with its actions. With `columns`, it is a table above the details of the selected
// row. Without, it shows the details of the collection's only row.
Panel {
    id: panel

    property alias collection: source.collection
    property alias poll: source.poll
    readonly property var reply: source.reply
    // {title, field or value(row), width (none: flexible), kind}. A kind is one of DataTable's,
    // "time", "bytes" or "word" (a state without its mark). `sortKey(row)` is optional.
    property var columns: []
    // Like columns. Empty values are left out.
    property var details: [{"title": qsTr("Details"), "field": "message"}]
    property string emptyText
    property string problem
    property int sortColumn: 1
    property bool sortDescending: false
    // The name of a row in the dialogs.
    property var nameOf: row => source.table.currentKey
    property list<RequestAction> actions
    readonly property OperationsPage page: panel.parent as OperationsPage
    readonly property bool isTable: panel.columns.length > 0
    readonly property bool ready: source.table.phase === LiveTable.Ready
    readonly property var rows: source.rows
    readonly property var row: panel.isTable ? panel.rows[source.table.currentKey]
                                             : Object.values(panel.rows)[0]

    function valueIn(row: var, column: var): var {
        if (row.stale && (column.kind === "state" || column.kind === "word"))
            return "unknown";
        return (column.value ? column.value(row) : row[column.field]) ?? "";
    }
    function textIn(row: var, column: var): string {
        const value = panel.valueIn(row, column);
        if (column.kind === "state" || column.kind === "word")
            return words.text(value);
        if (column.kind === "time" || (column.kind === "bytes" && value !== ""))
            return column.kind === "time" ? Format.moment(value) : Format.bytes(value);
        return typeof value === "object" ? Array.from(value).join(", ") : String(value);
    }
    function present(row: var): var {
        const state = panel.columns.find(column => column.kind === "state");
        return {
            "cells": panel.columns.map(column => Format.oneLine(panel.textIn(row, column))),
            "sortKeys": panel.columns.map(
                column => column.sortKey?.(row) ?? panel.valueIn(row, column)).map(
                value => String(value).padStart(typeof value === "number" ? 20 : 0, "0")),
            "tone": state ? words.tone(panel.valueIn(row, state)) : Tone.Neutral,
            "reporter": row.node ?? ""
        };
    }
    function begin(action: RequestAction): void {
        if (action.open)
            action.open.call(action, panel.row);
        else
            panel.page.dialog.begin(action, panel.row ?? {}, action.needsRow
                                    ? panel.nameOf.call(panel, panel.row)
                                    : action.subject.call(action, panel.row ?? {}));
    }
    function allows(action: RequestAction): bool {
        const session = panel.page?.session;
        const hasOneRow = panel.row && source.table.selectedCount <= 1;
        if (!session || !panel.ready || (action.needsRow && !hasOneRow))
            return false;
        return (action.forOperators ? session.mayOperate : session.mayAdminister)
                && Boolean(action.applies(panel.row ?? {}));
    }

    width: parent?.width ?? 0
    note: !panel.isTable && source.table.hasStaleRows ? qsTr("Last known state") : ""
    Component.onCompleted: {
        source.table.sortBy(panel.sortColumn, panel.sortDescending);
        Array.from(panel.actions).forEach(action => {
            action.enabled = Qt.binding(() => panel.allows(action));
            action.triggered.connect(() => panel.begin(action));
        });
    }

    tools: Repeater {
        model: panel.actions.length

        UiButton {
            required property int index
            readonly property RequestAction request: panel.actions[index]

            objectName: request?.method ?? ""
            y: 6
            height: 26
            text: request?.text ?? ""
            enabled: request?.enabled ?? false
            refusal: panel.page?.session.readOnly ? qsTr("This cluster is in read-only mode.")
                   : panel.page?.session.mayAdminister ? ""
                   : !request?.forOperators ? qsTr("This needs the admin role.")
                   : panel.page?.session.mayOperate ? "" : qsTr("This needs the operator role.")
            onClicked: request.triggered()
        }
    }

    StateWords {
        id: words
    }
    CollectionModel {
        id: source

        session: panel.page?.session ?? null
        active: panel.visible
        present: row => panel.present(row)
    }
    Column {
        width: parent.width
        topPadding: Theme.xs
        spacing: Theme.md

        ErrorText {
            text: panel.problem
            maximumLineCount: 6
        }
        DataTable {
            objectName: source.collection || Object(source.poll).method
            x: 1 - Theme.lg
            width: panel.width - 2
            height: (Math.min(12, source.table.count) + 1) * Theme.rowHeight
                    + (source.table.selectedCount > 0 ? Theme.barHeight : 0)
            visible: panel.isTable && panel.ready && source.table.count > 0
            activeFocusOnTab: true
            model: source.table
            label: panel.title
            columns: panel.columns.map((column, index) => ({
                "title": column.title, "column": index, "width": column.width ?? 0,
                "kind": {"bytes": "number", "time": "text", "word": "text"}[column.kind]
                        ?? column.kind ?? "text"
            }))
        }
        FieldGrid {
            width: parent.width
            visible: panel.ready && fields.length > 0
            labelWidth: 140
            fields: !panel.row ? [] : panel.details.map(detail => ({
                "label": detail.title, "value": panel.textIn(panel.row, detail),
                "mono": detail.kind === "mono"
            })).filter(field => field.value !== "")
        }
        MutedParagraph {
            readonly property bool failed: source.table.phase === LiveTable.Failed

            visible: !panel.ready || source.table.count === 0
            color: failed ? Theme.bad : Theme.textMuted
            text: failed ? qsTr("Cannot read the list: %1").arg(source.table.errorText)
                         : panel.ready ? panel.emptyText : qsTr("Loading…")
        }
    }
}
