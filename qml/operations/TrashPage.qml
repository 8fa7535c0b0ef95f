// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

OperationsPage {
    id: page

    function kindText(kind: string): string {
        return {
            "namespace": qsTr("Namespace"), "application": qsTr("Application"),
            "claim": qsTr("Claim"), "objects": qsTr("Objects"), "copy": qsTr("Old copy"),
            "container": qsTr("Container")
        }[kind] ?? kind;
    }

    CollectionPanel {
        title: qsTr("Deleted in the last 7 days")
        collection: "trash"
        emptyText: qsTr("The trash is empty. Deleted namespaces, applications and volumes stay "
                        + "here for 7 days.")
        nameOf: row => row.name
        sortColumn: 3
        sortDescending: true
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("Name"), "field": "name"},
            {"title": qsTr("Kind"), "value": row => page.kindText(row.kind), "width": 120},
            {"title": qsTr("Deleted"), "field": "deleted", "kind": "time", "width": 170},
            {"title": qsTr("Objects"), "field": "objectCount", "kind": "number", "width": 90},
            {"title": qsTr("Data"), "field": "bytes", "kind": "bytes", "width": 100},
            {"title": qsTr("Details"), "field": "message"}
        ]
        details: [
            {"title": qsTr("ID"), "field": "id", "kind": "mono"},
            {"title": qsTr("Expires"), "field": "expires", "kind": "time"},
            {"title": qsTr("Objects"), "field": "objects"},
            {"title": qsTr("Volumes"), "field": "directories", "kind": "mono"},
            {"title": qsTr("Details"), "field": "message"}
        ]
        actions: [
            RequestAction {
                text: qsTr("Restore")
                method: "trash.restore"
                description: qsTr("Its objects, Secrets and data come back, and its pods start.")
                doneText: qsTr("Restored from the trash")
                needsRow: true
                initial: row => ({"name": row.id})
                fields: [
                    {"name": "replace", "type": "flag", "label": qsTr("Existing data and Secrets"),
                     "choices": [{"id": "false", "name": qsTr("Keep")},
                                 {"id": "true", "name": qsTr("Replace")}]},
                    {"name": "partial", "type": "flag", "label": qsTr("If a volume is missing"),
                     "choices": [{"id": "false", "name": qsTr("Restore nothing")},
                                 {"id": "true", "name": qsTr("Start it empty")}]}
                ]
                shortfall: reply => reply.notes?.length
                           ? qsTr("Restored, with these notes: %1").arg(reply.notes.join("; ")) : ""
            },
            RequestAction {
                text: qsTr("Delete permanently")
                method: "trash.empty"
                description: qsTr("Its objects and data are erased. This cannot be undone.")
                doneText: qsTr("Deleted permanently")
                danger: true
                needsRow: true
                applies: row => row.state !== "deleting"
                initial: row => ({"name": row.id})
                fields: [{"name": "typed", "label": qsTr("Type its name to confirm"), "local": true,
                          "wide": true}]
                check: values => values.typed === page.dialog.subject
                       ? "" : qsTr("The name does not match.")
            }
        ]
    }
}
