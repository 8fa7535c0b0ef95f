// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The mesh's sites and links, or the offer to turn it on.
Column {
    id: section

    required property MeshModel model
    readonly property bool hasSites: section.model.siteNames.length > 0
    readonly property bool mayEnable: section.model.canEnable && section.model.progress === ""
                                      && section.model.mayChange
                                      && section.model.session.mayAdminister

    function offer(): void {
        question.begin("");
    }

    visible: section.hasSites || section.model.canEnable
    spacing: Theme.md

    Panel {
        width: parent.width
        title: qsTr("Sites")
        note: section.model.omittedSites > 0
              ? qsTr("Sites that are not drawn: %1").arg(section.model.omittedSites) : ""

        Column {
            width: parent.width
            spacing: Theme.sm

            SiteDiagram {
                width: parent.width
                visible: section.hasSites
                model: section.model
            }
            MutedParagraph {
                visible: section.model.canEnable
                text: section.model.progress || (section.hasSites
                      ? qsTr("Some nodes have not moved onto the mesh yet.")
                      : qsTr("This cluster has no mesh. It needs one only for nodes on different "
                             + "networks, such as a home and a rented server."))
            }
            UiButton {
                objectName: "network.enableMesh"
                visible: section.model.canEnable
                text: qsTr("Turn the mesh on")
                enabled: section.mayEnable
                onClicked: section.offer()
            }
        }
    }
    TablePanel {
        objectName: "meshLinks"
        width: parent.width
        visible: section.hasSites
        title: qsTr("Mesh links")
        model: section.model.links
        emptyText: qsTr("No node reports a link.")
        columns: [
            { "title": qsTr("State"), "column": MeshLinkTable.Path, "width": 176, "kind": "state" },
            { "title": qsTr("Node"), "column": MeshLinkTable.From, "width": 110, "kind": "text" },
            { "title": qsTr("Peer"), "column": MeshLinkTable.To, "width": 110, "kind": "text" },
            { "title": qsTr("Details"), "column": MeshLinkTable.Detail, "width": 0,
              "kind": "text" },
            { "title": qsTr("Round trip"), "column": MeshLinkTable.RoundTrip, "width": 104,
              "kind": "number" },
            { "title": qsTr("MTU"), "column": MeshLinkTable.Mtu, "width": 72, "kind": "number",
              "from": 820 }
        ]
    }
    AskDialog {
        id: question

        title: qsTr("Turn the mesh on")
        text: qsTr("Each node gets a permanent address inside a WireGuard tunnel, on the UDP ports "
                   + "51871 and 51872. The agents restart one at a time, and connections between "
                   + "nodes may be interrupted. This cannot be undone.")
        actText: question.title
        allowed: section.mayEnable
        onConfirmed: section.model.enable()
    }
    UnfinishedWork {
        describe: () => section.model.progress && qsTr("The nodes are moving onto the mesh")
    }
}
