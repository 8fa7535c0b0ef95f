// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The one state of a node or unit, with its cause. It is hidden if the agent has none.
MutedParagraph {
    id: note

    required property ConsoleSession session
    required property string kind
    required property string object
    property var row: null
    readonly property var words: ({
        "Stopped": qsTr("Stopped"), "Running": qsTr("Running"), "Deploying": qsTr("Deploying"),
        "Maintenance": qsTr("Maintenance"), "Unknown": qsTr("Unknown"),
        "Degraded": qsTr("Degraded"), "Down": qsTr("Down")
    })

    function load(): void {
        const query = {"kind": note.kind, "object": note.object};
        requests.send("cluster.states", query, {}, null, (error, reply) => {
            if (query.object === note.object)
                note.row = error ? null : reply.items?.[0] ?? null;
        });
    }

    visible: note.row !== null
    text: [note.words[note.row?.state], note.row?.cause,
           note.row?.since && qsTr("Since %1").arg(Format.moment(note.row.since)),
           note.row?.until && qsTr("Planned until %1").arg(Format.moment(note.row.until))]
        .filter(part => part).join(" · ")
    onObjectChanged: {
        note.row = null;
        note.object === "" ? refresh.stop() : refresh.restart();
    }

    RequestModel {
        id: requests

        session: note.session
        onAbandoned: note.row = null
    }
    Timer {
        id: refresh

        interval: 3000
        repeat: true
        triggeredOnStart: true
        onTriggered: note.load()
    }
}
