// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

OperationsPage {
    id: page

    function who(words: var): string {
        const text = Array.from(words ?? []).join(", ") || "anyone";
        return {"anyone": qsTr("Anyone"), "perhaps anyone": qsTr("Perhaps anyone")}[text] ?? text;
    }

    CollectionPanel {
        title: qsTr("Ports that other machines can reach")
        poll: ({"method": "ports.open", "list": "items", "key": "id", "intervalMs": 10000})
        problem: Array.from(reply?.warnings ?? []).join("\n")
        emptyText: qsTr("No open port was found.")
        sortColumn: 0
        columns: [
            {"title": qsTr("Port"), "value": row => `${row.port}/${row.protocol}`,
             "sortKey": row => row.port, "kind": "mono", "width": 110},
            {"title": qsTr("Node"), "field": "nodeName", "width": 130},
            {"title": qsTr("Addresses"), "field": "addresses", "kind": "mono", "width": 190},
            {"title": qsTr("Who may use it"), "value": row => page.who(row.from), "width": 190},
            {"title": qsTr("Why it is open"), "field": "reason"}
        ]
        details: [
            {"title": qsTr("Addresses"), "field": "addresses", "kind": "mono"},
            {"title": qsTr("Who may use it"), "value": row => page.who(row.from)}
        ]
    }
    CollectionPanel {
        title: qsTr("Routes")
        collection: "ingressRoutes"
        emptyText: qsTr("No routes. Enable the ingress and create an Ingress.")
        sortColumn: 0
        columns: [
            {"title": qsTr("URL"), "kind": "mono",
             "value": row => (row.tlsSecret ? "https://" : "http://") + row.host + row.path},
            {"title": qsTr("Who may use it"),
             "value": row => row.state === "Rejected" ? qsTr("Nobody")
                                                      : page.who(row.restrictions)},
            {"title": qsTr("Why it is open"), "field": "source", "kind": "mono"}
        ]
    }
}
