// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// Where the cluster's units are: a card for each machine, or for each template.
Workspace {
    id: place

    readonly property Fleet fleet: place.session.fleet
    readonly property FleetBoard board: place.fleet.board
    readonly property bool byMachine: place.board.grouping === FleetBoard.ByMachine
    readonly property bool ofNode: place.byMachine && place.session.nodes.currentCells.length > 0
                                   && place.board.currentKey === place.session.nodes.currentKey
    readonly property bool ofTask: Object.keys(place.fleet.tasks.current).length > 0
    readonly property bool ofUnit: !place.ofTask && place.fleet.placement.unit !== ""
    readonly property bool ofCard: !place.ofTask && !place.ofUnit && place.board.currentKey !== ""
    readonly property bool may: place.session.mayOperate
                                && place.session.link === ConsoleSession.Live

    signal unitWanted(string name)
    signal editWanted(string name)

    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function watch(): void {
        if (place.fleet) // it is gone before the window
            place.fleet.watched = place.visible;
    }
    function toggleGrouping(): void {
        place.board.grouping = place.byMachine ? FleetBoard.ByTemplate : FleetBoard.ByMachine;
    }
    function take(key: int): bool {
        if (key === Qt.Key_G)
            place.toggleGrouping();
        else if (key === Qt.Key_B && place.may)
            plan.begin("rebalance", "");
        else
            return false;
        return true;
    }
    function closeDetails(): void {
        // What was chosen last goes first.
        if (place.ofTask)
            place.fleet.tasks.currentId = "";
        else if (place.ofUnit)
            place.fleet.placement.unit = "";
        else
            place.board.currentKey = "";
        grid.forceActiveFocus();
    }

    title: "Fleet"
    keyHelp: [
        {
            "keys": "← ↑ ↓ →",
            "what": "Choose a card"
        },
        {
            "keys": "Enter",
            "what": "To its details"
        },
        {
            "keys": "G",
            "what": "By node, or by template"
        },
        {
            "keys": "B",
            "what": "Rebalance: a plan first"
        },
        {
            "keys": "Esc",
            "what": "Close the details"
        }
    ]
    onVisibleChanged: place.watch()
    Component.onCompleted: place.watch()
    Keys.onEscapePressed: place.closeDetails()
    Keys.onPressed: event => event.accepted = event.modifiers === Qt.NoModifier
                             && place.take(event.key)

    Connections {
        target: place.board

        function onChosen(): void {
            if (filter.text !== place.board.filter)
                filter.text = place.board.filter;
        }
        function onCurrentChanged(): void {
            if (place.byMachine && place.board.currentKey !== "")
                place.session.nodes.currentKey = place.board.currentKey;
        }
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: place.title
        summary: {
            if (instead.visible || place.board.batch === 0)
                return "";
            const units = Format.grouped(place.board.shownUnits) + " units";
            if (place.session.staleness.stale)
                return units + ", " + place.session.staleness.ageText;
            const engine = place.session.nodes.nameOfNode(place.fleet.engine.machineId);
            return units + (engine !== "" ? ", placed by the engine on " + Format.oneLine(engine)
                                          : ", no engine places them now");
        }

        SearchField {
            id: filter

            objectName: "boardFilter"
            width: 220
            label: "Filter nodes and units"
            placeholderText: "Filter nodes and units"
            onTextChanged: place.board.filter = filter.text
            onDismissed: grid.forceActiveFocus()
        }
        Segmented {
            id: grouping

            objectName: "boardGrouping"
            anchors.verticalCenter: parent.verticalCenter
            label: "Cards"
            choices: [
                {
                    "value": "node",
                    "text": "By node"
                },
                {
                    "value": "template",
                    "text": "By template"
                }
            ]
            value: place.byMachine ? "node" : "template"
            onChosen: value => {
                if (value !== grouping.value)
                    place.toggleGrouping();
            }
        }
        UiButton {
            objectName: "rebalance"
            text: "Rebalance"
            hint: "Spread the units anew over the nodes; a plan first (B)"
            enabled: place.may
            onClicked: plan.begin("rebalance", "")
        }
    }
    PlanDialog {
        id: plan

        objectName: "planDialog"
        session: place.session
    }
    TaskStrip {
        id: strip

        objectName: "taskStrip"
        anchors.bottom: parent.bottom
        width: parent.width
        tasks: place.fleet.tasks
        onChosen: id => place.fleet.tasks.currentId = id
    }
    UiSplit {
        anchors.top: bar.bottom
        anchors.bottom: strip.top
        width: parent.width

        Item {
            SplitView.fillWidth: true
            SplitView.minimumWidth: 320

            BoardGrid {
                id: grid

                anchors.fill: parent
                focus: true
                visible: !instead.visible
                fleet: place.fleet
                onUnitWanted: name => place.fleet.explain(name)
                onOpened: {
                    const panes = [taskPane, placement, nodeDetails, cardDetails];
                    const shown = panes.find(pane => pane.visible);
                    if (shown)
                        shown.forceActiveFocus();
                }
            }
            BoardState {
                id: instead

                anchors.fill: parent
                session: place.session
                onClearWanted: filter.clear()
            }
        }
        NodeDetails {
            id: nodeDetails

            objectName: "boardNode"
            visible: place.ofCard && place.ofNode
            SplitView.preferredWidth: Math.max(360, place.width * 0.34)
            SplitView.minimumWidth: 300
            session: place.session
            onUnitWanted: name => place.unitWanted(name)
            onClosed: place.closeDetails()
        }
        CardDetails {
            id: cardDetails

            objectName: "boardCard"
            visible: place.ofCard && !place.ofNode
            SplitView.preferredWidth: Math.max(360, place.width * 0.34)
            SplitView.minimumWidth: 300
            board: place.board
            mayRollOut: place.may
            onRolloutWanted: name => plan.begin("rollout", name)
            onUnitWanted: name => place.fleet.explain(name)
            onClosed: place.closeDetails()
        }
        TaskPane {
            id: taskPane

            objectName: "taskPane"
            visible: place.ofTask
            SplitView.preferredWidth: Math.max(400, place.width * 0.38)
            SplitView.minimumWidth: 340
            session: place.session
            onClosed: place.closeDetails()
        }
        PlacementPane {
            id: placement

            objectName: "placement"
            visible: place.ofUnit
            SplitView.preferredWidth: Math.max(400, place.width * 0.38)
            SplitView.minimumWidth: 340
            session: place.session
            onUnitWanted: name => place.unitWanted(name)
            onEditWanted: name => place.editWanted(name)
            onClosed: place.closeDetails()
        }
    }
}
