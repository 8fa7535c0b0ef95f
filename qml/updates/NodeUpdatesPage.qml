// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The update state of every node.
UiSplit {
    id: page

    required property UpdateActions actions
    readonly property NodeUpdateTable rows: page.actions.model.nodes
    property alias table: dataTable

    // `from` is the minimum table width at which the column is shown.
    function column(title: string, column: int, width: int, kind: string, from: int): var {
        return { title, column, width, kind, from };
    }

    function closeDetails(): void {
        page.rows.currentKey = "";
        dataTable.forceActiveFocus();
    }

    Keys.onEscapePressed: page.closeDetails()

    DataTable {
        id: dataTable

        objectName: "nodeUpdateTable"
        SplitView.fillWidth: true
        SplitView.minimumWidth: 320
        clip: true
        focus: true
        model: page.rows
        label: qsTr("Node updates")
        extraWidth: page.rows.unreachableCount > 0 ? 56 : 0 // for "(last known)"
        columns: Array.of(
            page.column(qsTr("State"), NodeUpdateTable.State, 148 + extraWidth, "state", 0),
            page.column(qsTr("Node"), NodeUpdateTable.Name, 104, "text", 0),
            page.column(qsTr("Version"), NodeUpdateTable.Version, page.actions.versionWidth,
                        "mono", 0),
            page.column(qsTr("New version"), NodeUpdateTable.NewVersion, 104, "mono", 832),
            page.column(qsTr("Progress"), NodeUpdateTable.Progress, 80, "text", 640),
            page.column(qsTr("Group"), NodeUpdateTable.Group, 76, "text", 560),
            page.column(qsTr("Reason"), NodeUpdateTable.Reason, 0, "text", 480),
            page.column(qsTr("Checked"), NodeUpdateTable.LastCheck, 84, "number", 932)
        ).filter(column => dataTable.fits(column))
        rowActions: [
            RowAction {
                text: qsTr("Check for updates")
                types: ["nodeUpdate"]
                glyph: "refresh"
                shortcut: "C"
                permitted: page.actions.model.mayChange
                enabled: page.actions.model.mayChange
                onTriggered: keys => page.actions.check(keys)
            },
            RowAction {
                text: qsTr("Show node")
                types: ["nodeUpdate"]
                glyph: "nodes"
                bulk: false
                onTriggered: keys => page.actions.model.session.showObject("node", keys[0], "")
            }
        ]

        CollectionState {
            anchors.fill: parent
            model: page.rows
            emptyTitle: qsTr("No nodes")
        }
    }
    NodeUpdateDetails {
        visible: page.rows.currentCells.length > 0
        SplitView.preferredWidth: Math.max(420, page.width * 0.3)
        SplitView.minimumWidth: 400
        actions: page.actions
        onClosed: page.closeDetails()
    }
}
