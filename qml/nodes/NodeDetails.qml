// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A node's usage, facts and metadata, and the units and pods that are scheduled to it.
DetailPane {
    id: details

    required property ConsoleSession session
    required property NodeActions actions
    readonly property var node: details.session.nodes.current
    readonly property string nodeId: details.visible ? details.node.id ?? "" : ""
    readonly property bool isProxy: details.node.role === "Proxy"
    readonly property bool isReplica: !details.isProxy && details.node.worker !== true
    readonly property bool isVoter: details.isReplica && details.node.role !== "Learner"
    readonly property var metadata: details.node.metadata ?? ({})
    readonly property int maxUnits: 200
    property var units: []

    function loadUnits(): void {
        const units = details.session.units.onMachine(details.nodeId, details.maxUnits);
        if (JSON.stringify(units) !== JSON.stringify(details.units))
            details.units = units;
    }
    function countText(shown: int, all: int): string {
        return all > shown ? qsTr("%1 of %2").arg(shown).arg(all) : String(shown);
    }

    title: details.session.nodes.currentCells[NodesModel.Name] ?? ""
    stateText: details.session.nodes.currentCells[NodesModel.State] ?? ""
    tone: details.session.nodes.currentTone
    ageText: details.session.nodes.currentAge
    onNodeIdChanged: details.loadUnits()

    NodePods {
        id: pods

        session: details.session
        active: details.nodeId !== ""
        node: details.nodeId
    }
    UiFlickable {
        id: flick

        anchors.fill: parent
        anchors.topMargin: details.headHeight
        contentHeight: column.height + Theme.lg

        Column {
            id: column

            x: Theme.lg
            width: flick.width - Theme.lg * 2
            spacing: Theme.md

            NodeVerbs {
                width: parent.width
                visible: !details.isProxy
                actions: details.actions
            }
            StateNote {
                width: parent.width
                session: details.session
                kind: "node"
                object: details.isProxy ? "" : details.nodeId
            }
            UsageCharts {
                width: parent.width
                visible: !details.isProxy && details.nodeId !== ""
                chartHeight: details.height > 1000 ? 180 : 116
                session: details.session
                node: details.nodeId
            }
            NodeRisks {
                width: parent.width
                visible: !details.isProxy
                session: details.session
                nodeId: details.isProxy ? "" : details.nodeId
            }
            FieldGrid {
                width: parent.width
                fields: [
                    {"label": qsTr("Address"), "value": details.node.address ?? "", "mono": true},
                    {
                        "label": qsTr("Role"),
                        "value": details.session.nodes.currentCells[NodesModel.RaftRole] ?? ""
                    },
                    {"label": qsTr("Last seen"), "value": Format.moment(details.node.lastSeen)},
                    {"label": qsTr("Version"), "value": details.node.version ?? ""},
                    {"label": qsTr("Machine ID"), "value": details.node.id ?? "", "mono": true}
                ]
            }
            SectionTitle {
                width: parent.width
                text: qsTr("Units")
                note: details.countText(details.units.length, details.node.unitCount ?? 0)
            }
            Column {
                Repeater {
                    model: details.units

                    LinkRow {
                        required property var modelData

                        width: column.width
                        text: modelData.name
                        note: modelData.state
                        tone: modelData.tone
                        onClicked: details.session.showObject("unit", modelData.name, "")
                    }
                }
            }
            SectionTitle {
                width: parent.width
                visible: pods.total > 0
                text: qsTr("Pods")
                note: details.countText(pods.pods.length, pods.total)
            }
            Column {
                Repeater {
                    model: pods.pods

                    LinkRow {
                        required property var modelData

                        width: column.width
                        text: modelData.name
                        note: modelData.state
                        tone: modelData.tone
                        onClicked: details.session.showObject("kube", "pods/" + modelData.name, "")
                    }
                }
            }
            SectionTitle {
                width: parent.width
                text: qsTr("Metadata")
                note: Object.keys(details.metadata).length || qsTr("none")
            }
            FieldGrid {
                width: parent.width
                visible: Object.keys(details.metadata).length > 0
                fields: Object.keys(details.metadata).map(key => ({
                            "label": key,
                            "value": details.metadata[key],
                            "mono": true
                        }))
            }
            SectionTitle {
                width: parent.width
                text: qsTr("Membership")
            }
            FieldGrid {
                width: parent.width
                fields: [
                    {
                        "label": qsTr("Voter"),
                        "value": details.isVoter ? qsTr("yes") : details.isReplica ? qsTr("not yet")
                                                                                   : qsTr("no")
                    },
                    {
                        "label": qsTr("Write quorum"),
                        "value": details.isVoter ? qsTr("counted") : qsTr("not counted")
                    },
                    {
                        "label": qsTr("Store"),
                        "value": details.isReplica ? qsTr("full replica") : qsTr("no replica")
                    },
                    {
                        "label": qsTr("Join token"),
                        "value": details.isProxy ? qsTr("not required") : qsTr("required")
                    },
                    {"label": qsTr("Raft ID"), "value": details.node.raftId ?? "", "mono": true}
                ]
            }
        }
    }
    // The list comes from a scan of all units, so a large cluster reloads it less often.
    Timer {
        id: reload

        interval: details.session.units.total > 5000 ? 3000 : 100
        onTriggered: details.loadUnits()
    }
    Connections {
        target: details.session.units
        enabled: details.visible

        function onApplied(): void {
            reload.start();
        }
    }
}
