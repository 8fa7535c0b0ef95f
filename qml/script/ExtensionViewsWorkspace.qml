// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The tables that extensions supply with registerView(). Only the visible one is refreshed.
Workspace {
    id: workspace

    readonly property ExtensionStatus status: ExtensionStatus {
        extensions: workspace.session.script.extensions
    }
    readonly property var views: workspace.status.views
    property string chosenId
    // Null while the chosen view's extension restarts, and after it is disabled.
    readonly property var view: workspace.views.find(view => view.id === workspace.chosenId) ?? null
    readonly property string activeId: workspace.visible ? workspace.view?.id ?? "" : ""
    readonly property bool isStale: rows.problem !== "" || workspace.session.staleness.stale

    function reveal(kind: string, key: string, node: string): void {
        workspace.chosenId = key;
    }
    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function chooseFirst(): void {
        if (!workspace.view && !workspace.status.starting && workspace.views.length > 0)
            workspace.chosenId = workspace.views[0].id;
    }
    function reload(): void {
        if (workspace.activeId === "")
            return rows.stop();
        const view = workspace.view;
        table.columns = Array.from(view.columns).map((column, index) => ({
            "title": Format.oneLine(column.title),
            "column": index,
            "width": column.numeric ? 72 : index === 0 ? 160 : 0,
            "kind": index === 0 ? "state" : column.numeric ? "number" : "text"
        }));
        rows.start(workspace.session.script, view.extension, view.title);
    }
    function linkOf(row: var): var {
        return row.link ?? [];
    }
    function open(key: string): void {
        const link = workspace.linkOf(rows.record(key));
        if (link.length === 3)
            workspace.session.showObject(link[0], link[1], link[2]);
    }

    title: qsTr("Extension views")
    mainTable: table
    commands: [
        Command {
            text: qsTr("Reload the view")
            glyph: "refresh"
            shortcut: "F5"
            enabled: workspace.view !== null
            onTriggered: workspace.reload()
        }
    ]
    onViewsChanged: Qt.callLater(workspace.chooseFirst)
    onChosenIdChanged: rows.filter = ""
    onActiveIdChanged: Qt.callLater(workspace.reload)
    onIsStaleChanged: rows.setStale(workspace.isStale)

    ExtensionView {
        id: rows
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.view ? Format.oneLine(workspace.view.title) : workspace.title
        summary: !workspace.view || rows.updated === 0 ? ""
                 : qsTr("%3  ·  Rows: %1  ·  Updated %2").arg(rows.count)
                   .arg(Qt.formatTime(new Date(rows.updated), "HH:mm:ss"))
                   .arg(workspace.view.extension)

        FormChoice {
            width: 180
            visible: workspace.views.length > 1
            label: qsTr("View")
            showsLabel: false
            setsValue: false
            choices: workspace.views.map(view => ({"id": view.id, "name": view.title}))
            value: workspace.chosenId
            onChosen: value => workspace.chosenId = value
        }
        TableFilter {
            id: filter

            width: 200
            visible: workspace.view !== null
            label: qsTr("Filter rows")
            placeholderText: qsTr("Filter rows")
            model: rows
            onDismissed: table.forceActiveFocus()
        }
        UiButton {
            ghost: true
            visible: workspace.view !== null
            glyph: "refresh"
            hint: qsTr("Reload the view")
            onClicked: workspace.reload()
        }
    }
    NoticeStrip {
        id: notice

        anchors.top: bar.bottom
        width: parent.width
        lines: !workspace.view || rows.updated === 0 ? [] : [
            rows.problem === "" ? "" : qsTr("Cannot refresh the view: %1").arg(rows.problem),
            rows.omitted === 0 ? "" : qsTr("Rows not shown: %1").arg(rows.omitted)
        ]
    }
    DataTable {
        id: table

        objectName: "extensionTable"
        anchors.top: notice.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: workspace.view !== null
        focus: true
        label: bar.title
        settingsKey: "tables/view-" + encodeURIComponent(workspace.chosenId)
        model: rows
        columns: []
        rowActions: RowAction {
            text: qsTr("Open the linked object")
            glyph: "right"
            bulk: false
            enabled: workspace.linkOf(rows.current).length > 0
            onTriggered: keys => workspace.open(keys[0])
        }
        onActivated: key => workspace.open(key)
    }
    CollectionState {
        anchors.fill: table
        anchors.topMargin: Theme.rowHeight
        visible: table.visible && rows.count === 0 && !failure.visible
        model: rows
    }
    StateView {
        id: failure

        anchors.fill: table
        visible: table.visible && rows.updated === 0 && rows.problem !== ""
        kind: "error"
        title: qsTr("Cannot load the view")
        text: rows.problem
        actionText: qsTr("Reload the view")
        onAction: workspace.reload()
    }
    StateView {
        readonly property var broken: workspace.status.broken[0]

        anchors.fill: table
        visible: !table.visible
        showsClusterState: false
        kind: broken ? "error" : workspace.status.starting ? "loading" : "empty"
        glyph: "plug"
        title: broken ? qsTr("Extension %1 has a problem").arg(broken.key)
                      : workspace.status.starting ? qsTr("Loading…") : qsTr("No extension views")
        text: broken ? workspace.status.problemOf(broken)
                     : qsTr("Enable an extension that adds a table, such as examples/views.js.")
        actionText: qsTr("Show extensions")
        onAction: workspace.session.showObject("script", ":extensions", "")
    }
}
