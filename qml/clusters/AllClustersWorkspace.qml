// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One list over all connected clusters.
Workspace {
    id: workspace

    property string section: "nodes"
    readonly property var sections: [["nodes", qsTr("Nodes")], ["units", qsTr("Units")],
        ["pods", qsTr("Pods")], ["problems", qsTr("Problems")]]
    readonly property int clusterCount: Array.from(Clusters.sessions).filter(
        session => !session.recorded && !session.kubernetesOnly).length
    readonly property bool problems: workspace.section === "problems"
    readonly property string detailTitle: ({
            "nodes": qsTr("Address, role and version"),
            "units": qsTr("Description"),
            "pods": qsTr("Images"),
            "problems": qsTr("Message")
        })[workspace.section]

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function show(section: string): void {
        workspace.section = section;
        rows.sortBy(workspace.problems ? AllClustersTable.Since : AllClustersTable.Name, false);
    }
    function column(title: string, column: int, width: int, kind: string): var {
        return {
            "title": title,
            "column": column,
            "width": width,
            "kind": kind
        };
    }

    title: qsTr("All clusters")
    mainTable: table
    commands: [
        Command {
            text: qsTr("Nodes of all clusters")
            shortcut: "1"
            onTriggered: workspace.show("nodes")
        },
        Command {
            text: qsTr("Units of all clusters")
            shortcut: "2"
            onTriggered: workspace.show("units")
        },
        Command {
            text: qsTr("Pods of all clusters")
            shortcut: "3"
            onTriggered: workspace.show("pods")
        },
        Command {
            text: qsTr("Problems of all clusters")
            shortcut: "4"
            onTriggered: workspace.show("problems")
        }
    ]

    AllClustersTable {
        id: rows

        clusters: Clusters
        section: workspace.visible ? workspace.section : ""
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: qsTr("Clusters: %1  ·  Rows: %2").arg(workspace.clusterCount).arg(rows.count)

        Segmented {
            objectName: "allSection"
            anchors.verticalCenter: parent.verticalCenter
            label: qsTr("List")
            choices: workspace.sections.map(one => ({
                        "value": one[0],
                        "text": one[1]
                    }))
            value: workspace.section
            onChosen: value => workspace.show(value)
        }
        TableFilter {
            id: filter

            objectName: "allFilter"
            width: 240
            label: qsTr("Filter rows")
            placeholderText: qsTr("Filter rows")
            model: rows
            onDismissed: table.forceActiveFocus()
        }
    }
    NoticeStrip {
        id: gaps

        anchors.top: bar.bottom
        width: parent.width
        lines: rows.gaps
    }
    DataTable {
        id: table

        objectName: "allTable"
        anchors.top: gaps.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        label: qsTr("All clusters")
        model: rows
        columns: Array.from([
            workspace.column(workspace.problems ? qsTr("Event") : qsTr("State"),
                             AllClustersTable.State, 160, "state"),
            workspace.column(qsTr("Cluster"), AllClustersTable.Cluster, 120, "text"),
            workspace.column(qsTr("Name"), AllClustersTable.Name, 230, "text"),
            workspace.column(qsTr("Node"), AllClustersTable.NodeName, 110, "text"),
            workspace.column(workspace.detailTitle, AllClustersTable.Detail, 0, "text"),
            workspace.column(qsTr("Since"), AllClustersTable.Since, 80, "number")
        ]).filter((one, index) => workspace.section !== "nodes" || (index !== 3 && index !== 5))
        rowActions: RowAction {
            objectName: "open"
            text: qsTr("Open in its cluster")
            glyph: "right"
            bulk: false
            onTriggered: keys => rows.open(keys[0])
        }
        onActivated: key => rows.open(key)
    }
    CollectionState {
        anchors.fill: table
        anchors.topMargin: Theme.rowHeight
        model: rows
        emptyTitle: {
            if (workspace.clusterCount === 0)
                return qsTr("No cluster is connected");
            if (rows.gaps.length > 0)
                return qsTr("The list is incomplete");
            return workspace.problems ? qsTr("No recent warnings or errors") : qsTr("No items");
        }
        emptyAction: qsTr("Add cluster")
        onCreateWanted: Clusters.add()
    }
}
