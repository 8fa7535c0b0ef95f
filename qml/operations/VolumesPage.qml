// SPDX-License-Identifier: GPL-3.0-or-later
import QtQml
import Quarterdeck
import Quarterdeck.Models

OperationsPage {
    id: page

    function replicaText(row: var): string {
        const node = row.replicaNode;
        switch (row.replication) {
        case "current": return node;
        case "syncing": return qsTr("%1, %2% copied").arg(node).arg(row.syncPercent ?? 0);
        case "degraded": return node ? qsTr("%1, not current").arg(node) : qsTr("missing");
        case "pending": return qsTr("not yet");
        default: return "";
        }
    }
    function backupsOf(claim: string): var {
        return Object.values(backups.rows).filter(row => row.volumes?.includes(claim)).reverse()
            .map(row => ({"id": row.id, "name": Format.moment(row.created)
                          + (row.state === "complete" ? "" : `, ${row.state}`)}));
    }

    CollectionModel {
        id: backups

        session: page.session
        active: page.dialog.visible
        collection: "backups"
        present: () => ({})
    }
    CollectionModel {
        id: problems

        session: page.session
        active: page.visible
        collection: "health"
        present: () => ({})
    }
    CollectionPanel {
        title: qsTr("Newer than the restored backup")
        visible: Object.values(problems.rows).some(row => row.rule === "volume.survivor")
        poll: ({"method": "volume.survivors", "list": "items", "key": "id"})
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("Claim"), "field": "volume", "width": 220},
            {"title": qsTr("Directory"), "field": "id", "kind": "mono"}
        ]
        actions: [
            RequestAction {
                text: qsTr("Use this data")
                method: "volume.adopt"
                primary: true
                description: qsTr("The claim's pods restart with this data. The data that they "
                                  + "have now is kept as a fenced copy.")
                doneText: qsTr("The volume has the surviving data")
                needsRow: true
                applies: row => row.state === "ready"
                initial: row => ({"id": row.id, "into": row.volume})
                fields: [{"name": "into", "label": qsTr("Claim"), "required": true, "wide": true}]
            },
            RequestAction {
                text: qsTr("Set aside")
                method: "volume.decline"
                description: qsTr("The volume gets the backup's data. This copy is fenced, or "
                                  + "goes to the trash if it has no volume.")
                doneText: qsTr("The copy is set aside")
                danger: true
                needsRow: true
                initial: row => ({"id": row.id})
            }
        ]
    }
    CollectionPanel {
        id: volumes

        title: qsTr("Volumes")
        collection: "volumes"
        emptyText: qsTr("No volumes. A node creates one when a pod first uses a claim.")
        nameOf: row => row.claim || row.name
        Component.onCompleted: Array.from(volumes.actions).forEach(action => {
            action.isShown = Qt.binding(() => Boolean(volumes.row && action.applies(volumes.row)));
        })
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("Claim"), "value": row => row.claim || row.name},
            {"title": qsTr("Used"), "kind": "bytes", "width": 100,
             "value": row => row.usedBytes >= 0 ? row.usedBytes : ""},
            {"title": qsTr("Size"), "field": "capacity", "kind": "number", "width": 80},
            {"title": qsTr("Node"), "width": 180,
             "value": row => row.target ? `${row.nodeName} → ${row.target}` : row.nodeName},
            {"title": qsTr("Second copy"), "width": 170, "value": row => page.replicaText(row)},
            {"title": qsTr("Fenced copies"), "value": row => row.fenced?.length || "",
             "kind": "number", "width": 130},
            {"title": qsTr("Details"), "field": "message"}
        ]
        details: [
            {"title": qsTr("Name"), "field": "name", "kind": "mono"},
            {"title": qsTr("Directory"), "field": "directory", "kind": "mono"},
            {"title": qsTr("Fenced copies"), "field": "fenced", "kind": "mono"},
            {"title": qsTr("Details"), "field": "message"}
        ]
        actions: [
            RequestAction {
                text: qsTr("Move volume")
                method: "volume.move"
                primary: true
                description: qsTr("Its pods stop for the last part of the copy, and start on the "
                                  + "new node.")
                doneText: qsTr("The move has started")
                forOperators: true
                needsRow: true
                applies: row => row.state === "Ready"
                initial: row => ({"name": row.name})
                fields: [{"name": "node", "label": qsTr("To node (empty: any)"),
                          "offer": () => page.dialog.nodeChoices()}]
            },
            RequestAction {
                text: qsTr("Cancel move")
                method: "volume.cancel"
                description: qsTr("The volume stays on its node.")
                doneText: qsTr("The move is cancelled")
                forOperators: true
                needsRow: true
                applies: row => row.state !== "Ready" && row.state !== "Unavailable"
                initial: row => ({"name": row.name})
            },
            RequestAction {
                text: qsTr("Replicate")
                method: "volume.replicate"
                description: qsTr("It gets a copy on a second node, and cannot exceed its size. "
                                  + "Its pods restart once. The nodes need drbd-utils.")
                doneText: qsTr("The conversion has started")
                forOperators: true
                needsRow: true
                applies: row => !row.replication && row.state === "Ready"
                initial: row => ({"name": row.name, "size": row.capacity})
                fields: [{"name": "size", "label": qsTr("Size")}]
            },
            RequestAction {
                text: qsTr("Stop replicating")
                method: "volume.replicate"
                description: qsTr("It becomes a directory on one node. Its pods restart once.")
                doneText: qsTr("The conversion has started")
                forOperators: true
                needsRow: true
                applies: row => !!row.replication && row.state !== "Unavailable"
                initial: row => ({"name": row.name, "undo": true})
            },
            RequestAction {
                text: qsTr("Use outdated copy")
                method: "volume.acceptLoss"
                description: qsTr("It lacks the latest writes. Turn off the node with the current "
                                  + "copy first. If that returns, its copy is fenced.")
                doneText: qsTr("The volume continues with the remaining copy")
                danger: true
                needsRow: true
                applies: row => row.replication === "degraded" && row.state === "Unavailable"
                initial: row => ({"name": row.name})
            },
            RequestAction {
                text: qsTr("Restore volume")
                method: "backup.restore"
                description: qsTr("Its pods restart with the data of the backup. Later writes "
                                  + "remain only in the old copy, which is fenced.") + "\n\n"
                             + qsTr("If its node is unavailable, turn it off first. While only its "
                                    + "agent is stopped, the pods still run there.")
                doneText: qsTr("The volume is restored")
                danger: true
                needsRow: true
                initial: row => ({"name": row.name, "replace": row.state !== "Unavailable"})
                fields: [
                    {"name": "id", "label": qsTr("Backup ID (empty: the newest)"),
                     "offer": () => page.backupsOf(page.dialog.subject)},
                    {"name": "node", "label": qsTr("To node (empty: any)"),
                     "offer": () => page.dialog.nodeChoices()}
                ]
            },
            RequestAction {
                text: qsTr("Delete fenced copies")
                method: "volume.prune"
                description: qsTr("They may hold writes that no backup has. They stay in the trash "
                                  + "for 7 days.")
                doneText: qsTr("The fenced copies are deleted")
                danger: true
                needsRow: true
                applies: row => row.fenced?.length
                initial: row => ({"name": row.name})
            }
        ]
    }
}
