// SPDX-License-Identifier: GPL-3.0-or-later
pragma ComponentBehavior: Bound
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The members of an external etcd, as the cluster's leader or another reachable node sees them.
Panel {
    id: panel

    required property ConsoleSession session
    readonly property var view: {
        const nodes = panel.session.raft.members.filter(node => node.reachable && node.etcdPrefix);
        return nodes.find(node => node.role === "leader") ?? nodes[0] ?? {};
    }
    readonly property var members: panel.view.etcdMembers ?? []
    readonly property bool live: panel.session.link === ConsoleSession.Live
    readonly property var leader: {
        const leaders = panel.members.filter(member => member.state === "leader");
        return leaders.sort((a, b) => b.term - a.term)[0];
    }
    // There is a leader, but etcd does not tell this user which member it is.
    readonly property bool leaderHidden: panel.members.some(member => member.state === "reachable")
    readonly property var headings: [qsTr("Member"), qsTr("State"), qsTr("Client URL"),
        qsTr("Term"), qsTr("Index"), qsTr("Database"), qsTr("Version")]
    readonly property var shares: [0.17, 0.14, 0.27, 0.08, 0.13, 0.11, 0.1]

    function cellsOf(member: var): var {
        const states = {
            "leader": qsTr("leader"),
            "follower": qsTr("follower"),
            "learner": qsTr("learner"),
            "leaderless": qsTr("no leader"),
            "reachable": qsTr("reachable"),
            "unreachable": qsTr("unreachable")
        };
        const figures = member.version ? [Format.grouped(member.term), Format.grouped(member.index),
                                          Format.bytes(member.dbBytes), member.version]
                                       : ["–", "–", "–", "–"];
        return [member.name || qsTr("(no name)"), states[member.state] ?? qsTr("unknown"),
                member.url].concat(figures).map(Format.oneLine);
    }
    function colorOf(memberState: string): color {
        if (memberState === "leaderless" || memberState === "unreachable")
            return Theme.bad;
        return panel.live && memberState !== "unknown" ? Theme.text : Theme.textMuted;
    }

    title: qsTr("External etcd")
    note: qsTr("prefix %1").arg(Format.oneLine(panel.view.etcdPrefix ?? ""))

    Column {
        id: rows

        width: parent.width
        spacing: Theme.sm

        Row {
            RaftFigure {
                width: rows.width * 0.31
                label: qsTr("etcd leader")
                value: panel.leader ? Format.oneLine(panel.leader.name || panel.leader.id)
                                    : qsTr("unknown")
                valueColor: panel.leader ? panel.colorOf("leader")
                                         : panel.leaderHidden ? Theme.textMuted : Theme.bad
            }
            RaftFigure {
                width: rows.width * 0.27
                label: qsTr("Term")
                value: panel.leader ? Format.grouped(panel.leader.term) : "–"
            }
            RaftFigure {
                width: rows.width * 0.3
                label: qsTr("Committed")
                value: panel.leader ? Format.grouped(panel.leader.index) : "–"
            }
        }
        Row {
            Repeater {
                model: panel.headings

                NoteText {
                    required property int index

                    width: rows.width * panel.shares[index]
                    text: panel.headings[index]
                }
            }
        }
        Repeater {
            model: panel.members.length

            Row {
                id: row

                required property int index
                readonly property var member: panel.members[row.index] ?? {"url": ""}
                readonly property var cells: panel.cellsOf(row.member)

                Accessible.role: Accessible.ListItem
                Accessible.name: row.cells.join(", ")

                Repeater {
                    model: row.cells.map(text => ({"text": text, "state": row.member.state}))

                    UiText {
                        required property int index
                        required property var modelData

                        width: rows.width * panel.shares[index]
                        rightPadding: Theme.sm
                        text: modelData.text
                        color: panel.colorOf(modelData.state ?? "unknown")
                        Accessible.ignored: true
                    }
                }
            }
        }
        UiText {
            width: rows.width
            text: qsTr("Use etcdctl to add, remove or promote etcd's members.")
            color: Theme.textMuted
            wrapMode: Text.WordWrap
        }
    }
}
