// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The overlay network: its configuration, nodes and leases, and a reachability test.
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
            "title": qsTr("Back end"),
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
            "title": qsTr("Back end"),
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
    readonly property bool mayTest: workspace.session.link === ConsoleSession.Live
                                    && !network.testing && network.nodes.total > 0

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
    keyHelp: [
        {
            "keys": "T",
            "what": qsTr("Test reachability between all nodes")
        },
        {
            "keys": "Tab",
            "what": qsTr("Move between the tables")
        }
    ]
    Keys.onPressed: event => {
        event.accepted = event.key === Qt.Key_T && event.modifiers === Qt.NoModifier;
        if (event.accepted)
            workspace.runTest();
    }

    NetworkModel {
        id: network

        session: workspace.session
        active: workspace.visible
        onTestFinished: reveal.restart()
    }
    // Scrolls to the result once it has been laid out.
    Timer {
        id: reveal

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

            width: 240
            label: qsTr("Filter nodes and leases")
            placeholderText: filter.label
            model: network.nodes
            onTextChanged: network.leases.filter = filter.text
            onDismissed: nodes.forceActiveFocus()
        }
        UiButton {
            objectName: "testNetwork"
            primary: true
            glyph: "pulse"
            text: qsTr("Test reachability")
            hint: qsTr("Send probes between all nodes across the overlay (T)")
            enabled: workspace.mayTest
            focusPolicy: Qt.TabFocus
            onClicked: workspace.runTest()
        }
    }
    NoticeStrip {
        id: notices

        anchors.top: bar.bottom
        width: parent.width
        lines: network.mergeByCause([...network.nodes.problems, ...network.warnings])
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
        }
    }
}
