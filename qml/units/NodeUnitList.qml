// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// One node's own units as a table that filters and sorts, its jobs below, the current unit beside.
FocusScope {
    id: list

    required property ConsoleSession session
    readonly property NodeEngine engine: list.session.engine
    readonly property NodeUnitsModel units: list.engine.units
    readonly property bool detailed: list.units.currentCells.length > 0
    readonly property bool asTable: list.view === "list" || list.view in list.types
    property string view: "list"
    readonly property var keyHelp: {
        if (list.view === "graph")
            return list.commonHelp.concat(graph.keyHelp);
        return list.view === "startup" ? list.commonHelp.concat(startup.keyHelp)
                                       : list.commonHelp;
    }
    readonly property var commonHelp: [
        {
            "keys": "↑ ↓",
            "what": "Choose a unit"
        },
        {
            "keys": "S, T, R",
            "what": "Start, stop, restart it"
        },
        {
            "keys": "L",
            "what": "Reload it"
        },
        {
            "keys": "E, D",
            "what": "Enable, disable it"
        },
        {
            "keys": "C",
            "what": "The cluster's units, or a node's"
        },
        {
            "keys": "V",
            "what": "List, timers, sockets, mounts, graph, start-up"
        },
        {
            "keys": "P",
            "what": "Processes and use of it"
        },
        {
            "keys": "K",
            "what": "Send a signal to its processes"
        },
        {
            "keys": "F",
            "what": "Edit its files"
        },
        {
            "keys": "N",
            "what": "New unit file"
        },
        {
            "keys": "Esc",
            "what": "Close the details"
        }
    ]
    // Lists of one type: the filter that finds them, and what stands first.
    readonly property var types: ({
            "timers": {
                "filter": ".timer",
                "column": NodeUnitsModel.Next
            },
            "sockets": {
                "filter": ".socket",
                "column": NodeUnitsModel.Name
            },
            "mounts": {
                "filter": ".mount",
                "column": NodeUnitsModel.Where
            }
        })

    signal editWanted(string unit)
    signal newWanted

    function focusFilter(): bool {
        if (!list.asTable)
            list.show("list");
        filter.forceActiveFocus();
        return true;
    }
    function focusView(): void {
        const places = ({
                "graph": graph,
                "startup": startup
            });
        (places[list.view] ?? table).forceActiveFocus();
    }
    function closeDetails(): void {
        list.units.currentKey = "";
        list.focusView();
    }
    function show(view: string): void {
        const was = list.types[list.view];
        const type = list.types[view];
        list.view = view;
        if (type || was) {
            list.units.filter = type ? type.filter : "";
            list.units.sortBy(type ? type.column : NodeUnitsModel.Name, false);
        }
        list.focusView();
    }
    function nextView(): void {
        const all = views.choices.map(one => one.value);
        list.show(all[(all.indexOf(list.view) + 1) % all.length]);
    }
    function take(key: int): bool {
        const acts = ({
                [Qt.Key_S]: "start",
                [Qt.Key_T]: "stop",
                [Qt.Key_R]: "restart",
                [Qt.Key_L]: "reload",
                [Qt.Key_E]: "enable",
                [Qt.Key_D]: "disable"
            });
        if (key === Qt.Key_C)
            picker.open();
        else if (key === Qt.Key_V)
            list.nextView();
        else if (key === Qt.Key_N)
            list.newWanted();
        else if (list.detailed && key === Qt.Key_F)
            list.editWanted(list.units.currentKey);
        else if (list.detailed && key === Qt.Key_P)
            details.turn();
        else if (list.detailed && key === Qt.Key_K)
            details.kill();
        else if (list.detailed && key in acts)
            details.act(acts[key]);
        else if (list.detailed && key === Qt.Key_Escape)
            list.closeDetails();
        else
            return false;
        return true;
    }

    Keys.onPressed: event => event.accepted = event.modifiers === Qt.NoModifier
                             && list.take(event.key)

    WorkspaceBar {
        id: bar

        width: parent.width
        title: "Units"
        summary: {
            const units = list.units;
            if (units.phase !== LiveTable.Ready)
                return "";
            const shown = units.filter !== "" ? Format.grouped(units.count) + " of " : "";
            const bad = units.failedCount > 0 ? ", " + Format.grouped(units.failedCount) + " failed"
                                              : "";
            const old = list.engine.nodeReady ? "" : ", as last known: the node is away";
            return shown + Format.grouped(units.total) + bad + old;
        }

        TableFilter {
            id: filter

            objectName: "nodeUnitFilter"
            visible: list.asTable
            width: 200
            label: "Filter units"
            placeholderText: "Filter units"
            model: list.units
            onDismissed: table.forceActiveFocus()
        }
        EnginePicker {
            id: picker

            objectName: "nodePicker"
            engine: list.engine
        }
    }
    Item {
        id: strip

        anchors.top: bar.bottom
        width: parent.width
        height: 38

        Segmented {
            id: views

            objectName: "nodeUnitViews"
            x: Theme.lg
            anchors.verticalCenter: parent.verticalCenter
            label: "View"
            value: list.view
            choices: [
                {
                    "value": "list",
                    "text": "List"
                },
                {
                    "value": "timers",
                    "text": "Timers"
                },
                {
                    "value": "sockets",
                    "text": "Sockets"
                },
                {
                    "value": "mounts",
                    "text": "Mounts"
                },
                {
                    "value": "graph",
                    "text": "Graph"
                },
                {
                    "value": "startup",
                    "text": "Start-up"
                }
            ]
            onChosen: value => list.show(value)
        }
        Rectangle {
            anchors.bottom: parent.bottom
            width: parent.width
            height: 1
            color: Theme.line
        }
    }
    NodeUnitColumns {
        id: columns
    }
    UiSplit {
        anchors.top: strip.bottom
        anchors.bottom: parent.bottom
        width: parent.width

        Item {
            SplitView.fillWidth: true
            SplitView.minimumWidth: 320

            DataTable {
                id: table

                objectName: "nodeUnitTable"
                anchors.top: parent.top
                anchors.bottom: jobs.top
                width: parent.width
                focus: list.asTable
                visible: list.asTable && list.units.count > 0 && !empty.failed
                model: list.units
                label: "Units of " + Format.oneLine(list.engine.nodeName)
                columns: columns.of(list.view).filter(one => table.fits(one))
            }
            NodeUnitGraph {
                id: graph

                anchors.fill: table
                visible: list.view === "graph"
                focus: visible
                session: list.session
            }
            NodeStartup {
                id: startup

                anchors.fill: table
                visible: list.view === "startup"
                focus: visible
                session: list.session
            }
            CollectionState {
                id: empty

                anchors.fill: table
                visible: list.asTable && (list.units.count === 0 || empty.failed)
                model: list.units
                noun: "units"
                glyph: "units"
                emptyText: "The node's unit engine has none, or has just begun."
            }
            JobPanel {
                id: jobs

                anchors.bottom: parent.bottom
                width: parent.width
                session: list.session
            }
        }
        NodeUnitDetails {
            id: details

            objectName: "nodeUnitDetails"
            visible: list.detailed
            SplitView.preferredWidth: Math.min(Math.max(476, list.width * 0.42), list.width - 340)
            SplitView.minimumWidth: 400
            session: list.session
            onClosed: list.closeDetails()
            onEditWanted: list.editWanted(list.units.currentKey)
        }
    }
}
