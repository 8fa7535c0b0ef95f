// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The overlay network: its configuration, nodes and leases, and a reachability test; and network
// policy.
Workspace {
    id: workspace

    // `from` is the minimum table width at which the column is shown.
    readonly property var nodeColumns: [
        {
            "title": qsTr("State"),
            "column": OverlayTable.State,
            "width": 104 + nodes.extraWidth,
            "kind": "state"
        },
        {
            "title": qsTr("Node"),
            "column": OverlayTable.NodeName,
            "width": 0,
            "kind": "text"
        },
        {
            "title": qsTr("Subnet"),
            "column": OverlayTable.Subnet,
            "width": 150,
            "kind": "mono"
        },
        {
            "title": qsTr("Backend"),
            "column": OverlayTable.Backend,
            "width": 96,
            "kind": "text"
        },
        {
            "title": qsTr("Public IP"),
            "column": OverlayTable.PublicIp,
            "width": 136,
            "kind": "mono",
            "from": 660
        },
        {
            "title": qsTr("Device"),
            "column": OverlayTable.Device,
            "width": 110,
            "kind": "mono",
            "quiet": true,
            "from": 900
        },
        {
            "title": qsTr("MTU"),
            "column": OverlayTable.Mtu,
            "width": 72,
            "kind": "number",
            "from": 820
        },
        {
            "title": qsTr("Peers"),
            "column": OverlayTable.Peers,
            "width": 72,
            "kind": "number",
            "from": 710
        }
    ]
    readonly property var leaseColumns: [
        {
            "title": qsTr("Node"),
            "column": LeaseTable.NodeName,
            "width": 0,
            "kind": "text"
        },
        {
            "title": qsTr("Subnet"),
            "column": LeaseTable.Subnet,
            "width": 150,
            "kind": "mono"
        },
        {
            "title": qsTr("Backend"),
            "column": LeaseTable.Backend,
            "width": 96,
            "kind": "text"
        },
        {
            "title": qsTr("Public IP"),
            "column": LeaseTable.PublicIp,
            "width": 136,
            "kind": "mono",
            "from": 660
        },
        {
            "title": qsTr("Expires"),
            "column": LeaseTable.Expires,
            "width": 104,
            "kind": "text"
        }
    ]
    readonly property var policyColumns: [
        {
            "title": qsTr("State"),
            "column": PolicyTable.State,
            "width": 120 + nodes.extraWidth,
            "kind": "state"
        },
        {
            "title": qsTr("Name"),
            "column": PolicyTable.Name,
            "width": 0,
            "kind": "text"
        },
        {
            "title": qsTr("Node"),
            "column": PolicyTable.NodeName,
            "width": 110,
            "kind": "text",
            "from": 900
        },
        {
            "title": qsTr("Address"),
            "column": PolicyTable.Address,
            "width": 136,
            "kind": "mono",
            "from": 1040
        },
        {
            "title": qsTr("Ingress"),
            "column": PolicyTable.Ingress,
            "width": 220,
            "kind": "text"
        },
        {
            "title": qsTr("Egress"),
            "column": PolicyTable.Egress,
            "width": 220,
            "kind": "text",
            "from": 780
        }
    ]
    readonly property bool mayTest: workspace.session.link === ConsoleSession.Live
                                    && !network.testing && network.nodes.total > 0

    function reveal(kind: string, key: string, node: string): void {
        finder.find("", key || node);
    }
    function focusFilter(): bool {
        filter.forceActiveFocus();
        return true;
    }
    function runTest(): void {
        if (!workspace.mayTest)
            return;
        network.test();
        body.show(reachability);
    }

    title: qsTr("Network")
    mainTable: nodes.table
    commands: [
        Command {
            text: qsTr("Test reachability")
            glyph: "pulse"
            shortcut: "T"
            enabled: workspace.mayTest
            onTriggered: workspace.runTest()
        },
        Command {
            text: qsTr("Check a connection")
            glyph: "link"
            shortcut: "C"
            onTriggered: {
                policyCheck.focusSource();
                body.show(policyCheck);
            }
        },
        Command {
            text: qsTr("Turn the mesh on")
            glyph: "link"
            enabled: sites.mayEnable
            onTriggered: sites.offer()
        }
    ]
    keyHelp: [
        {
            "keys": "Tab",
            "what": qsTr("Move between the tables")
        }
    ]

    RowFinder {
        id: finder

        model: network.nodes
    }
    NetworkModel {
        id: network

        session: workspace.session
        active: workspace.visible
        onTestFinished: showResult.restart()
        onCheckChanged: showVerdict.restart()
    }
    MeshModel {
        id: mesh

        session: workspace.session
        active: workspace.visible
    }
    Timer {
        id: showVerdict

        interval: 100
        onTriggered: {
            if (Object.keys(network.verdict).length > 0)
                body.show(policyCheck);
        }
    }
    // Scrolls to the result once it has been laid out.
    Timer {
        id: showResult

        interval: 100
        onTriggered: {
            if (network.testSummary !== "" || network.testError !== "")
                body.show(reachability);
        }
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: network.nodes.phase === LiveTable.Ready ? network.nodes.summary : ""

        TableFilter {
            id: filter

            objectName: "networkFilter"
            width: 240
            label: qsTr("Filter nodes and leases")
            placeholderText: filter.label
            model: network.nodes
            onTextChanged: {
                network.leases.filter = filter.text;
                mesh.links.filter = filter.text;
                network.policy.filter = filter.text;
            }
            onDismissed: nodes.forceActiveFocus()
        }
        UiButton {
            objectName: "testNetwork"
            primary: true
            glyph: "pulse"
            text: qsTr("Test reachability")
            hint: qsTr("Send probes between all nodes across the overlay (T)")
            enabled: workspace.mayTest
            onClicked: workspace.runTest()
        }
    }
    NoticeStrip {
        id: notices

        anchors.top: bar.bottom
        width: parent.width
        lines: network.mergeByCause([...network.nodes.problems, ...network.policy.problems,
                                     ...network.warnings, ...mesh.warnings])
    }
    DetailBody {
        id: body

        anchors.top: notices.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        least: page.height + Theme.lg * 2

        Column {
            id: page

            x: Theme.lg
            y: Theme.lg
            width: Math.min(1200, workspace.width - Theme.lg * 2)
            spacing: Theme.md

            Panel {
                width: parent.width
                title: qsTr("Configuration")

                FieldGrid {
                    width: parent.width
                    fields: [
                        {
                            "label": qsTr("In effect"),
                            "value": network.nodes.inEffect
                        },
                        {
                            "label": qsTr("Stored"),
                            "value": network.config,
                            "mono": true
                        }
                    ]
                }
            }
            TablePanel {
                id: nodes

                objectName: "overlayNodes"
                width: parent.width
                focus: true
                title: qsTr("Nodes")
                model: network.nodes
                extraWidth: network.nodes.unreachableCount > 0 ? 64 : 0 // for "(last known)"
                columns: workspace.nodeColumns
                emptyText: qsTr("No node reports its overlay.")
                table.rowActions: RowAction {
                    text: qsTr("Go to node")
                    glyph: "link"
                    bulk: false
                    onTriggered: keys => workspace.session.showObject("node", keys[0], "")
                }
            }
            MeshSection {
                id: sites

                width: parent.width
                model: mesh
            }
            ReachabilityPanel {
                id: reachability

                width: parent.width
                model: network
            }
            TablePanel {
                objectName: "subnetLeases"
                width: parent.width
                title: qsTr("Leases")
                model: network.leases
                columns: workspace.leaseColumns
                emptyText: qsTr("No leases. A node leases a subnet when its overlay is on and "
                                + "/coreos.com/network/config is set.")
            }
            TablePanel {
                objectName: "policyEndpoints"
                width: parent.width
                title: qsTr("Network policy")
                model: network.policy
                columns: workspace.policyColumns
                emptyText: qsTr("No policy selects a pod or container.")
                rowActions: [
                    RowAction {
                        text: qsTr("Check a connection from here")
                        glyph: "link"
                        bulk: false
                        onTriggered: keys => {
                            policyCheck.setSource(network.policy.nameOf(keys[0]));
                            body.show(policyCheck);
                        }
                    },
                    RowAction {
                        text: qsTr("Check a connection to here")
                        glyph: "link"
                        bulk: false
                        onTriggered: keys => {
                            policyCheck.setTarget(network.policy.nameOf(keys[0]));
                            body.show(policyCheck);
                        }
                    }
                ]
            }
            PolicyCheckPanel {
                id: policyCheck

                width: parent.width
                model: network
                live: workspace.session.link === ConsoleSession.Live
            }
        }
    }
}
