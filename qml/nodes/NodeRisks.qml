// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What stops, and what is lost, if a node fails now.
Column {
    id: risks

    required property ConsoleSession session
    required property string nodeId
    // Null until the cluster has responded.
    property var items: null
    property string error
    readonly property int maxListed: 20
    // Pods that move by themselves are only counted.
    readonly property var notable: Array.from(risks.items ?? [])
        .filter(item => item.effect !== "moves" || !item.subject.startsWith("pod/"))
    readonly property var effects: ({
        "lost": [qsTr("is lost"), Tone.Bad],
        "stops": [qsTr("stops"), Tone.Bad],
        "degrades": [qsTr("keeps one copy"), Tone.Warn],
        "moves": [qsTr("fails over"), Tone.Good]
    })

    function load(): void {
        const nodeId = risks.nodeId;
        requests.send("node.risks", {nodeId}, {}, null, (error, reply) => {
            if (nodeId !== risks.nodeId)
                return;
            const items = error ? null : reply.items ?? [];
            risks.error = error;
            if (JSON.stringify(items) !== JSON.stringify(risks.items))
                risks.items = items;
        });
    }

    objectName: "node.risks"
    spacing: Theme.xs
    onNodeIdChanged: {
        risks.items = null;
        risks.error = "";
        risks.nodeId === "" ? refresh.stop() : refresh.restart();
    }

    RequestModel {
        id: requests

        session: risks.session
        onAbandoned: risks.items = null
    }
    Timer {
        id: refresh

        interval: 5000
        repeat: true
        triggeredOnStart: true
        onTriggered: risks.load()
    }
    SectionTitle {
        width: risks.width
        text: qsTr("If it fails now")
        note: risks.notable.length > risks.maxListed
              ? qsTr("%1 of %2").arg(risks.maxListed).arg(risks.notable.length) : ""
    }
    Repeater {
        model: risks.notable.slice(0, risks.maxListed)

        Column {
            id: entry

            required property var modelData
            readonly property var path: entry.modelData.subject.split("/")

            LinkRow {
                width: risks.width
                text: entry.modelData.subject
                note: risks.effects[entry.modelData.effect]?.[0] ?? entry.modelData.effect
                tone: risks.effects[entry.modelData.effect]?.[1] ?? Tone.Warn
                onClicked: entry.path.length === 3 && risks.session.showObject("kube",
                    [entry.path[0] === "pod" ? "pods" : "persistentvolumeclaims",
                     entry.path[1], entry.path[2]].join("/"), "")
            }
            NoteText {
                width: risks.width
                text: entry.modelData.message
            }
        }
    }
    NoteText {
        width: risks.width
        text: risks.items === null ? risks.error
            : risks.items.length === 0 ? qsTr("No pod stops, and no volume is lost.")
            : qsTr("Pods that are replaced elsewhere: %1")
              .arg(risks.items.length - risks.notable.length)
    }
}
