// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

OperationsPage {
    id: page

    readonly property var status: statusModel.reply

    CollectionModel {
        id: statusModel

        session: page.session
        active: page.visible && settings.ready
        poll: ({"method": "ingress.status"})
    }
    CollectionPanel {
        id: settings

        title: qsTr("Ingress")
        collection: "ingressSettings"
        details: [
            {"title": qsTr("State"), "value": row => row.enabled ? "on" : "off", "kind": "word"},
            {"title": qsTr("Addresses"), "field": "addresses", "kind": "mono"},
            {"title": qsTr("Ports"), "kind": "mono",
             "value": row => row.enabled ? `HTTP ${row.httpPort}, HTTPS ${row.httpsPort}` : ""},
            {"title": qsTr("Further classes"), "value": () => page.status.classes},
            {"title": qsTr("Trusted proxies"), "value": () => page.status.trustedProxies}
        ]
        actions: [
            RequestAction {
                text: settings.row?.enabled ? qsTr("Change ingress") : qsTr("Enable ingress")
                method: "ingress.enable"
                description: qsTr("Each of the nodes needs the package haproxy.")
                doneText: qsTr("The ingress is ready")
                initial: row => ({"nodes": row.allVoters ? [] : row.nodeNames,
                                  "address": row.addressRequest, "classes": page.status.classes,
                                  "trustedProxies": page.status.trustedProxies,
                                  "proxyProtocol": page.status.proxyProtocol,
                                  "httpPort": row.httpPort, "httpsPort": row.httpsPort})
                shortfall: reply => reply.ready ? "" : qsTr("The ingress is on, but not ready yet.")
                fields: [
                    {"name": "nodes", "label": qsTr("Nodes (empty: all voters)"), "type": "list",
                     "offer": () => page.dialog.nodeChoices()},
                    {"name": "address", "label": qsTr("Floating address or pool (optional)")},
                    {"name": "httpPort", "label": qsTr("HTTP port"), "type": "number"},
                    {"name": "httpsPort", "label": qsTr("HTTPS port"), "type": "number"},
                    {"name": "classes", "label": qsTr("Also serve these ingress classes"),
                     "type": "list", "example": "nginx, traefik", "advanced": true, "sparse": true},
                    {"name": "trustedProxies", "label": qsTr("Trusted proxies in front of it"),
                     "type": "list", "example": "10.0.0.0/24", "advanced": true, "sparse": true},
                    {"name": "proxyProtocol", "label": qsTr("They pass the client's address by"),
                     "type": "flag", "advanced": true, "sparse": true,
                     "choices": [{"id": "false", "name": "X-Forwarded-For"},
                                 {"id": "true", "name": qsTr("PROXY protocol")}]}
                ]
            },
            RequestAction {
                text: qsTr("Disable ingress")
                method: "ingress.disable"
                description: qsTr("Every route stops responding. Ingresses and Secrets are kept.")
                doneText: qsTr("The ingress is off")
                subject: row => Array.from(row.addresses ?? []).join(", ")
                danger: true
                applies: row => row.enabled
            }
        ]
    }
    CollectionPanel {
        title: qsTr("Routes")
        collection: "ingressRoutes"
        emptyText: qsTr("No routes. Enable the ingress and create an Ingress.")
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("URL"), "kind": "mono",
             "value": row => (row.tlsSecret ? "https://" : "http://") + row.host + row.path},
            {"title": qsTr("Backend"), "field": "backend", "kind": "mono", "width": 150},
            {"title": qsTr("Endpoints"), "field": "endpoints", "kind": "number", "width": 100},
            {"title": qsTr("Details"), "value": row => row.message || row.restrictions}
        ]
        details: [
            {"title": qsTr("Source"), "field": "source", "kind": "mono"},
            {"title": qsTr("Certificate"), "field": "tlsSecret", "kind": "mono"},
            {"title": qsTr("Details"), "field": "message"}
        ]
        actions: [
            RequestAction {
                text: qsTr("Forward a domain")
                method: "ingress.forward"
                description: qsTr("Route a domain to a machine outside the cluster, such as a NAS.")
                doneText: qsTr("The route is set")
                fields: [
                    {"name": "host", "label": qsTr("Domain"), "example": "nas.example.com",
                     "required": true},
                    {"name": "target", "label": qsTr("URL"), "example": "http://192.168.1.5:5000",
                     "required": true},
                    {"name": "allow-list", "label": qsTr("Allowed addresses"),
                     "example": "192.168.1.0/24", "within": "options", "sparse": true},
                    {"name": "password", "label": qsTr("Login (USER:PASSWORD)"),
                     "type": "secret", "within": "options", "sparse": true},
                    {"name": "backend-ca", "label": qsTr("Trusted certificate (PEM, or none)"),
                     "within": "options", "sparse": true, "advanced": true},
                    {"name": "backend-name", "label": qsTr("Name in its certificate"),
                     "within": "options", "sparse": true, "advanced": true},
                    {"name": "via", "label": qsTr("Through nodes (empty: automatic)"),
                     "type": "list", "advanced": true, "offer": () => page.dialog.nodeChoices()}
                ]
            },
            RequestAction {
                text: qsTr("Stop forwarding")
                method: "ingress.unforward"
                description: qsTr("The domain stops responding.")
                doneText: qsTr("The route is removed")
                danger: true
                subject: row => row.host
                applies: row => String(row.source).startsWith("ingress/default/forward-")
                initial: row => ({"host": row.host})
            }
        ]
    }
    CollectionPanel {
        title: qsTr("Traffic since the last change of a route")
        poll: ({"method": "ingress.traffic", "list": "items", "key": "routes"})
        problem: Array.from(reply?.warnings ?? []).join("\n")
        emptyText: qsTr("No routes. Enable the ingress and create an Ingress.")
        sortColumn: 0
        columns: [
            {"title": qsTr("Routes"), "field": "routes", "kind": "mono"},
            {"title": qsTr("HTTP requests"), "field": "requests", "kind": "number", "width": 140},
            {"title": "4xx", "field": "clientErrors", "kind": "number", "width": 90},
            {"title": "5xx", "field": "serverErrors", "kind": "number", "width": 90},
            {"title": qsTr("Latency (ms)"), "field": "latencyMs", "kind": "number", "width": 130}
        ]
    }
    CollectionPanel {
        title: qsTr("Nodes")
        collection: "ingressProxies"
        emptyText: qsTr("No node runs the ingress.")
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("Node"), "field": "nodeName", "width": 150},
            {"title": "HAProxy", "field": "version", "kind": "mono", "width": 180},
            {"title": qsTr("Routes"), "field": "routes", "kind": "number", "width": 90},
            {"title": qsTr("Details"), "field": "message"}
        ]
    }
}
