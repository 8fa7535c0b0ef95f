// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The verdict on the cluster, and the states of its voters, nodes, units and pods.
Row {
    id: strip

    required property ConsoleSession session
    // OverviewModel.summary
    required property var summary
    readonly property bool stale: strip.session.staleness.stale
    readonly property bool loading: strip.summary.loading ?? true
    readonly property RaftModel raft: strip.session.raft
    readonly property NodesModel nodes: strip.session.nodes
    readonly property var members: strip.raft.members
    readonly property int voters: strip.members.filter(member => !member.learner).length
    readonly property int reachableVoters: Math.min(strip.summary.reachableVoters ?? Infinity,
                                                    strip.raft.reachableCount)
    readonly property var units: strip.summary.units ?? [0, 0, 0, 0, 0]
    readonly property var pods: strip.summary.pods ?? [0, 0, 0, 0, 0]
    readonly property real tileWidth: Math.floor((width - spacing * 4) / 5.2)
    readonly property var noteFormats: [
        [Tone.Bad, qsTr("%1 failing")], [Tone.Warn, qsTr("%1 pending")],
        [Tone.Busy, qsTr("%1 changing")],
        [Tone.Neutral, strip.nodes.readyCount < strip.nodes.total || strip.summary.silentNodes > 0
                       ? qsTr("%1 inactive or unknown") : qsTr("%1 inactive")]
    ]
    // [tone, headline, explanation]
    readonly property var verdict: {
        const errors = strip.summary.errors ?? 0;
        const warnings = strip.summary.warnings ?? 0;
        const counts = qsTr("Errors: %1 · Warnings: %2").arg(Format.grouped(errors))
            .arg(Format.grouped(warnings));
        if (strip.session.staleness.noQuorum)
            return [Tone.Bad, qsTr("No quorum"), qsTr("Showing the last known state")];
        if (strip.stale)
            return [Tone.Bad, qsTr("Disconnected"), qsTr("Showing the last known state")];
        if (errors > 0)
            return [Tone.Bad, qsTr("Degraded"), counts];
        if (warnings > 0)
            return [Tone.Warn, qsTr("Warning"), counts];
        if (strip.summary.planned)
            return [Tone.Busy, qsTr("Maintenance"), strip.summary.planned];
        if (strip.loading)
            return [Tone.Busy, qsTr("Checking…"), ""];
        if (strip.summary.unchecked !== "" || strip.summary.unknown > 0)
            return [Tone.Neutral, qsTr("Unknown"), qsTr("Some checks could not run")];
        return [Tone.Good, qsTr("Healthy"), qsTr("No problems found")];
    }

    function ratio(part: int, total: int): string {
        return strip.stale || total === 0
               ? Format.grouped(total) : Format.grouped(part) + " / " + Format.grouped(total);
    }
    function workloadFigure(counts: var): string {
        return strip.loading ? "–" : strip.ratio(counts[Tone.Good], counts.reduce((a, b) => a + b));
    }
    function workloadNote(counts: var): string {
        if (strip.stale || strip.loading)
            return strip.stale ? qsTr("Last known") : "";
        const notes = strip.noteFormats.filter(note => counts[note[0]] > 0)
            .map(note => note[1].arg(Format.grouped(counts[note[0]])));
        return notes.slice(0, strip.tileWidth > 300 ? 4 : strip.tileWidth > 170 ? 2 : 1)
            .join(" · ")
               || (counts[Tone.Good] > 0 ? qsTr("All running") : qsTr("None"));
    }
    function worstTone(counts: var): int {
        if (strip.stale)
            return Tone.Neutral;
        return counts[Tone.Bad] > 0 ? Tone.Bad : counts[Tone.Warn] > 0 ? Tone.Warn : Tone.Neutral;
    }
    function upAndDown(up: int, total: int): var {
        return strip.stale ? [total, 0, 0, 0, 0] : [0, up, 0, 0, total - up];
    }

    height: 74
    spacing: Theme.md

    Rectangle {
        objectName: "verdict"
        width: strip.width - (strip.tileWidth + strip.spacing) * 4
        height: strip.height
        radius: Theme.radius
        color: Theme.toneGround(strip.verdict[0])
        Accessible.role: Accessible.StaticText
        Accessible.name: qsTr("Cluster health: %1. %2").arg(strip.verdict[1]).arg(strip.verdict[2])

        StateMark {
            x: Theme.lg + 1
            anchors.verticalCenter: headline.verticalCenter
            scale: 1.4
            tone: strip.verdict[0]
        }
        UiText {
            id: headline

            x: Theme.lg + 20
            y: Theme.md
            width: parent.width - x - Theme.sm
            height: 28
            text: strip.verdict[1]
            color: Theme.tone(strip.verdict[0])
            font.pixelSize: Theme.title
            font.weight: Font.DemiBold
            Accessible.ignored: true
        }
        UiText {
            x: Theme.lg
            y: 49
            width: parent.width - x - Theme.sm
            text: strip.verdict[2]
            font.pixelSize: Theme.small
            Accessible.ignored: true
        }
    }
    HealthTile {
        objectName: "quorumTile"
        width: strip.tileWidth
        height: strip.height
        text: qsTr("Quorum")
        figure: strip.session.staleness.noQuorum ? qsTr("Lost")
                : strip.stale || strip.voters === 0 ? "–"
                : strip.ratio(strip.reachableVoters, strip.voters)
        counts: strip.upAndDown(strip.reachableVoters, strip.voters)
        note: {
            if (strip.voters === 0)
                return "";
            if (strip.stale)
                return qsTr("Needs %1 of %2 voters").arg(strip.raft.needed).arg(strip.voters);
            const leader = strip.raft.leader.nodeName;
            return leader === undefined ? qsTr("No leader")
                                        : qsTr("Leader: %1").arg(leader || qsTr("(no name)"));
        }
        onClicked: strip.session.showObject("member", "", "")
    }
    HealthTile {
        readonly property int ready: Math.min(strip.summary.readyNodes ?? Infinity,
                                              strip.nodes.readyCount)
        readonly property int notReady: strip.nodes.total - ready

        objectName: "nodesTile"
        width: strip.tileWidth
        height: strip.height
        text: qsTr("Nodes")
        figure: strip.nodes.total === 0
                ? "–" : strip.ratio(ready, strip.nodes.total)
        counts: strip.upAndDown(ready, strip.nodes.total)
        note: strip.stale ? qsTr("Last known")
              : notReady > 0 ? qsTr("%1 not ready").arg(notReady)
              : strip.nodes.total > 0 ? qsTr("All ready") : ""
        noteTone: strip.worstTone(counts)
        onClicked: strip.session.showObject("node", "", "")
    }
    HealthTile {
        objectName: "unitsTile"
        width: strip.tileWidth
        height: strip.height
        text: qsTr("Units")
        figure: strip.workloadFigure(counts)
        counts: strip.units
        note: strip.workloadNote(counts)
        noteTone: strip.worstTone(counts)
        onClicked: strip.session.showObject("unit", "", "")
    }
    HealthTile {
        objectName: "podsTile"
        width: strip.tileWidth
        height: strip.height
        text: qsTr("Pods")
        figure: strip.workloadFigure(counts)
        counts: strip.pods
        note: strip.workloadNote(counts)
        noteTone: strip.worstTone(counts)
        onClicked: strip.session.showObject("kube", "pods", "")
    }
}
