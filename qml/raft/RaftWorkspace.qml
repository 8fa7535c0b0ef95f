// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Consensus made visible: who leads, how far each member's log is, who was elected when, and how
// much goes through it at what price.
Workspace {
    id: workspace

    readonly property RaftModel raft: workspace.session.raft
    readonly property RaftHistory history: workspace.session.raftHistory
    // The figures get no data while they are hidden, because even then a change draws a frame.
    readonly property var leader: figures.visible ? workspace.raft.leader : ({})
    readonly property bool led: workspace.leader.nodeId !== undefined
    readonly property bool majority: workspace.raft.reachableCount >= workspace.raft.needed
    readonly property bool onEtcd: workspace.raft.usesExternalEtcd
    readonly property bool shown: workspace.raft.total > 0
    property bool wantsFigures: Preferences.value("raft/figures", false)
    readonly property bool showsFigures: workspace.wantsFigures && !workspace.onEtcd

    function scroll(by: real): void {
        const most = Math.max(0, flick.contentHeight - flick.height);
        flick.contentY = Math.max(0, Math.min(most, flick.contentY + by));
    }

    function goToMembers(): void {
        const most = Math.max(0, flick.contentHeight - flick.height);
        flick.contentY = Math.min(most, Math.max(0, membersPanel.y));
        membersPanel.focusRows();
    }

    // Called when a --drive file does not find `text`.
    function unfoldFor(text: string): void {
        workspace.wantsFigures = true;
    }
    function reveal(kind: string, key: string, node: string): void {
        const member = Array.from(workspace.raft.members).find(
            one => [one.nodeId, one.nodeName].includes(key || node));
        if (member)
            workspace.raft.currentKey = member.nodeId;
        flick.contentY = 0;
        if (!member && workspace.session.staleness.noQuorum)
            Qt.callLater(recovery.edit);
    }

    title: qsTr("Raft")
    keyHelp: [{"keys": "↑ ↓", "what": qsTr("Scroll, or select a member")}]
    commands: [
        Command {
            text: qsTr("Go to the members")
            shortcut: "M"
            onTriggered: workspace.goToMembers()
        },
        Command {
            text: logPanel.whole ? qsTr("Show the newest entries") : qsTr("Show the whole log")
            shortcut: "W"
            enabled: !workspace.onEtcd
            onTriggered: {
                workspace.wantsFigures = true;
                logPanel.whole = !logPanel.whole;
            }
        },
        Command {
            id: toggleFigures

            text: workspace.wantsFigures ? qsTr("Hide figures") : qsTr("Show figures")
            shortcut: "F"
            enabled: !workspace.onEtcd
            onTriggered: Preferences.setValue("raft/figures",
                                              workspace.wantsFigures = !workspace.wantsFigures)
        },
        Command {
            text: qsTr("Add member…")
            glyph: "plus"
            shortcut: "A"
            enabled: membersPanel.mayAdd
            onTriggered: membersPanel.add()
        },
        Command {
            text: qsTr("Transfer leadership…")
            shortcut: "T"
            enabled: membersPanel.mayTransfer
            onTriggered: membersPanel.transfer()
        },
        Command {
            text: qsTr("Promote to voter…")
            shortcut: "V"
            enabled: membersPanel.mayPromote
            onTriggered: membersPanel.promote()
        },
        Command {
            text: membersPanel.known ? qsTr("Restart member…") : qsTr("Restart all members…")
            shortcut: "R"
            enabled: membersPanel.mayRestart
            onTriggered: membersPanel.restart()
        },
        Command {
            text: qsTr("Remove member…")
            glyph: "trash"
            shortcut: "Del"
            danger: true
            enabled: membersPanel.mayRemove
            onTriggered: membersPanel.remove()
        }
    ]
    Keys.onUpPressed: workspace.scroll(-60)
    Keys.onDownPressed: workspace.scroll(60)

    RecentEvents {
        session: workspace.session
        active: workspace.visible
        kind: "leader.changed"
        onChanged: workspace.history.setPastElections(rows)
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: workspace.title
        summary: {
            if (!workspace.shown)
                return "";
            if (workspace.onEtcd)
                return qsTr("The store is an external etcd");
            return qsTr("%1 of %2 members reachable, quorum is %3")
                .arg(workspace.raft.reachableCount).arg(workspace.raft.total)
                .arg(workspace.raft.needed);
        }

        UiButton {
            objectName: "raft.figures"
            visible: workspace.shown && toggleFigures.enabled
            glyph: "pulse"
            text: toggleFigures.text
            onClicked: toggleFigures.triggered()
        }
    }
    UiFlickable {
        id: flick

        anchors.top: bar.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: workspace.shown
        contentHeight: content.height + Theme.lg * 2

        Column {
            id: content

            x: Math.round((flick.width - width) / 2)
            y: Theme.lg
            width: Math.min(Theme.maxPageWidth, flick.width - Theme.lg * 2)
            spacing: Theme.md

            RecoveryPanel {
                id: recovery

                width: parent.width
                visible: busy || output !== "" || (session.staleness.noQuorum && !workspace.onEtcd)
                session: workspace.session
            }
            AlarmList {
                objectName: "alarmList"
                width: parent.width
                raft: workspace.raft
            }
            UiText {
                objectName: "raftAdvice"
                width: parent.width
                visible: text !== ""
                text: workspace.raft.advice
                color: Theme.warn
                wrapMode: Text.WordWrap
            }
            EtcdPanel {
                objectName: "etcdPanel"
                visible: workspace.onEtcd
                width: parent.width
                session: workspace.session
            }
            MembersPanel {
                id: membersPanel

                objectName: "membersPanel"
                width: parent.width
                session: workspace.session
                showsFigures: workspace.showsFigures || workspace.onEtcd
            }
            Row {
                id: figures

                readonly property real each: (width - spacing * 4) / 5

                visible: workspace.showsFigures
                width: parent.width
                spacing: Theme.lg

                RaftFigure {
                    objectName: "leaderFigure"
                    width: figures.each
                    label: qsTr("Leader")
                    value: workspace.led ? workspace.leader.nodeName || qsTr("(no name)")
                                         : qsTr("none")
                    remark: workspace.led ? "" : qsTr("writes are blocked")
                    valueColor: workspace.led ? Theme.text : Theme.bad
                }
                RaftFigure {
                    width: figures.each
                    label: qsTr("Term")
                    value: workspace.led ? Format.grouped(workspace.leader.term) : "–"
                }
                RaftFigure {
                    width: figures.each
                    label: qsTr("Committed")
                    value: workspace.led ? Format.grouped(workspace.leader.commitIndex) : "–"
                }
                RaftFigure {
                    width: figures.each
                    label: qsTr("Throughput")
                    value: {
                        const rate = workspace.leader.proposalsPerSecond ?? 0;
                        return workspace.led ? rate.toFixed(0) + " /s" : "–";
                    }
                }
                RaftFigure {
                    width: figures.each
                    label: qsTr("Quorum")
                    value: workspace.session.link !== ConsoleSession.Live ? qsTr("unknown")
                           : workspace.majority ? qsTr("yes") : qsTr("no")
                    remark: qsTr("%1 reachable, %2 needed").arg(workspace.raft.reachableCount)
                        .arg(workspace.raft.needed)
                    valueColor: workspace.majority ? Theme.text : Theme.bad
                }
            }
            LogPanel {
                id: logPanel

                objectName: "logPanel"
                visible: workspace.showsFigures
                width: parent.width
                raft: workspace.raft
            }
            ElectionPanel {
                objectName: "electionPanel"
                visible: !workspace.session.recorded
                width: parent.width
                history: workspace.history
            }
            StorePanel {
                objectName: "storePanel"
                visible: workspace.showsFigures
                width: parent.width
                raft: workspace.raft
            }
            Row {
                readonly property real above: y + Theme.lg * 2
                readonly property real each: (width - spacing * 2) / 3

                // Sampled only from the Raft log of a live cluster.
                visible: !workspace.session.recorded && workspace.showsFigures
                width: parent.width
                height: Math.max(200, flick.height - above)
                spacing: Theme.md

                TrendPanel {
                    width: parent.each
                    height: parent.height
                    title: qsTr("Throughput")
                    note: qsTr("proposals per second")
                    unit: "/s"
                    filled: true
                    samples: workspace.history.samples
                    series: [
                        {
                            "name": "",
                            "values": workspace.history.throughput
                        }
                    ]
                }
                TrendPanel {
                    objectName: "commitTrend"
                    width: parent.each
                    height: parent.height
                    title: qsTr("Commit latency")
                    note: qsTr("to a quorum of %1").arg(workspace.raft.needed)
                    unit: "ms"
                    decimals: 1
                    filled: true
                    samples: workspace.history.samples
                    series: [
                        {
                            "name": "",
                            "values": workspace.history.commits
                        }
                    ]
                }
                TrendPanel {
                    width: parent.each
                    height: parent.height
                    title: qsTr("Sync latency")
                    unit: "ms"
                    decimals: 1
                    legend: true
                    samples: workspace.history.samples
                    series: workspace.history.sync
                }
            }
        }
    }
    StateView {
        anchors.top: bar.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        visible: !workspace.shown
        kind: {
            if (workspace.raft.phase === LiveTable.Failed)
                return "error";
            return workspace.raft.phase === LiveTable.Ready ? "empty" : "loading";
        }
        glyph: "raft"
        title: {
            if (kind === "error")
                return qsTr("Cannot load members");
            return kind === "empty" ? qsTr("No members") : qsTr("Loading members");
        }
        text: workspace.raft.errorText
    }
}
