// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The table of the current section, or why it has no rows.
FocusScope {
    id: list

    required property PodsModel model
    readonly property ObjectTable rows: list.model.table
    property alias table: dataTable
    property alias rowActions: dataTable.rowActions
    readonly property var kind: list.model.kind
    readonly property bool needsKind: list.model.section === "kinds" && !list.kind.id
    readonly property bool spansNamespaces: list.model.ns === "" || list.model.ns.includes(",")
    property bool mayCreate
    // [label, title while empty]
    readonly property var texts: ({
        "workloads": [qsTr("List of workloads"), qsTr("No workloads")],
        "kinds": [qsTr("List of objects"), qsTr("No %1 objects").arg(list.kind.name ?? "")],
        "events": [qsTr("List of events"), qsTr("No events")],
        "services": [qsTr("List of services"), qsTr("No services")],
        "config": [qsTr("List of ConfigMaps and Secrets"), qsTr("No ConfigMaps or Secrets")]
    })[list.model.section] ?? [qsTr("List of pods"), qsTr("No pods")]
    readonly property var sectionColumns: ({
        "workloads": [
            list.column(qsTr("Status"), ObjectTable.State, 124, "state", 0),
            list.column(qsTr("Kind"), ObjectTable.Kind, 150, "text", 520),
            list.column(qsTr("Ready"), ObjectTable.ReadyCount, 64, "number", 0),
            list.column(qsTr("CPU"), ObjectTable.Cpu, 68, "number", 860),
            list.column(qsTr("Memory"), ObjectTable.Memory, 88, "number", 860),
            list.column(qsTr("Images"), ObjectTable.Contents, 0, "text", 1000)
        ],
        "pods": [
            list.column(qsTr("Status"), ObjectTable.State, 164, "state", 0),
            list.column(qsTr("Ready"), ObjectTable.ReadyCount, 64, "number", 460),
            list.column(qsTr("Restarts"), ObjectTable.Restarts, 84, "number", 560),
            list.column(qsTr("CPU"), ObjectTable.Cpu, 68, "number", 1000),
            list.column(qsTr("Memory"), ObjectTable.Memory, 88, "number", 1000),
            list.column(qsTr("Node"), ObjectTable.NodeName, 120, "text", 880),
            list.column(qsTr("Address"), ObjectTable.Address, 128, "mono", 1160)
        ],
        "events": [
            list.column(qsTr("Reason"), ObjectTable.State, 164, "state", 0),
            list.column(qsTr("Object"), ObjectTable.Address, 220, "text", 520),
            list.column(qsTr("Namespace"), ObjectTable.Namespace, 104, "text", 960),
            list.column(qsTr("Message"), ObjectTable.Contents, 0, "text", 0),
            list.column(qsTr("Count"), ObjectTable.Restarts, 64, "number", 860),
            list.column(qsTr("Last seen"), ObjectTable.Created, 96, "number", 680)
        ],
        "services": [
            list.column(qsTr("Type"), ObjectTable.State, 124, "text", 0),
            list.column(qsTr("Cluster IP"), ObjectTable.Address, 128, "mono", 420),
            list.column(qsTr("Ports"), ObjectTable.Contents, 0, "mono", 540)
        ],
        "config": [
            list.column(qsTr("Kind"), ObjectTable.Kind, 124, "text", 0),
            list.column(qsTr("Keys"), ObjectTable.Contents, 0, "text", 460)
        ]
    })

    signal createWanted
    signal kindWanted

    // `from` is the minimum table width at which the column is shown.
    function column(title: string, index: int, width: int, kind: string, from: int): var {
        return {
            "title": title,
            "column": index,
            "width": width,
            "kind": kind,
            "from": from,
            "quiet": index === ObjectTable.Created
        };
    }
    // As many of the server's columns as fit; those of `kubectl get -o wide` are dropped first.
    function kindColumns(): var {
        const all = [list.column(qsTr("Name"), ObjectTable.Name, 0, "text", 0)];
        if (list.spansNamespaces && list.kind.namespaced)
            all.push(list.column(qsTr("Namespace"), ObjectTable.Namespace, 116, "text", 0));
        let needed = all.length > 1 ? 320 : 204;
        const add = (title, index, numeric) => {
            const width = Math.max(numeric ? 64 : 96, title.length * 7 + 20);
            needed += width;
            const column = list.column(title, index, width, numeric ? "number" : "text", needed);
            all.push(Object.assign(column, { "id": `${list.kind.id}-${index}` }));
        };
        const served = Array.from(list.rows.serverColumns);
        const addServed = one => add(Format.oneLine(one.title), one.column, one.numeric);
        served.filter(one => !one.wide).forEach(addServed);
        add(qsTr("Created"), ObjectTable.Created, true);
        served.filter(one => one.wide).forEach(addServed);
        return all;
    }

    DataTable {
        id: dataTable

        objectName: "objectTable"
        anchors.fill: parent
        focus: true
        visible: list.rows.count > 0
        model: list.rows
        label: list.texts[0]
        settingsKey: "tables/kube-" + (list.kind.id ?? list.model.section)
        columns: {
            if (list.model.section === "kinds")
                return list.kindColumns().filter(column => dataTable.fits(column));
            const own = list.sectionColumns[list.model.section] ?? list.sectionColumns.pods;
            if (list.model.section === "events")
                return own.filter(column => dataTable.fits(column));
            const all = [own[0], list.column(qsTr("Name"), ObjectTable.Name, 0, "text", 0)];
            if (list.spansNamespaces)
                all.push(list.column(qsTr("Namespace"), ObjectTable.Namespace, 116, "text", 680));
            const created = list.column(qsTr("Created"), ObjectTable.Created, 80, "number", 760);
            return all.concat(own.slice(1), [created]).filter(column => dataTable.fits(column));
        }
    }
    CollectionState {
        id: empty

        anchors.fill: parent
        visible: list.rows.count === 0 && !failure.visible && !list.needsKind
        model: list.rows
        glyph: "pod"
        emptyTitle: list.model.selector !== "" ? qsTr("Nothing matches the selector")
                                               : list.texts[1]
        emptyText: qsTr("Apply a manifest here, or with kubectl.")
        emptyAction: list.mayCreate ? qsTr("New manifest") : ""
        onCreateWanted: list.createWanted()
    }
    StateView {
        anchors.fill: parent
        visible: list.needsKind
        kind: "empty"
        glyph: "search"
        title: qsTr("No kind chosen")
        text: qsTr("List any kind that the cluster serves, including custom resources.")
        actionText: qsTr("Choose a kind")
        onAction: list.kindWanted()
    }
    ListFailure {
        id: failure

        anchors.fill: parent
        visible: list.rows.total === 0 && list.model.failures.length > 0
        model: list.model
    }
}
