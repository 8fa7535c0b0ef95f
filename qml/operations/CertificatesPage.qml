// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

OperationsPage {
    id: page

    readonly property var issuers: [
        {"id": "acme", "name": qsTr("ACME, such as Let's Encrypt")},
        {"id": "cluster", "name": qsTr("The cluster's own CA")},
        {"id": "none", "name": qsTr("None")}
    ]
    readonly property var isAcme: values => values.kind === "acme"
    readonly property var usesDns: values => values.kind === "acme" && values.dnsProvider !== ""
    readonly property string caPem: issuer.row?.kind === "cluster" ? issuer.row.caCertificate : ""
    readonly property var ca: files.describeCertificate(page.caPem)

    RequestModel { id: files; session: page.session }
    CollectionPanel {
        id: issuer

        title: qsTr("Issuer")
        collection: "certificateIssuer"
        details: [
            {"title": qsTr("Issuer"),
             "value": row => page.issuers.find(each => each.id === row.kind)?.name ?? row.kind},
            {"title": qsTr("Server"), "field": "server", "kind": "mono"},
            {"title": qsTr("Email"), "field": "email"},
            {"title": qsTr("DNS provider"), "field": "dnsProvider"},
            {"title": qsTr("CA certificate"), "value": () => page.ca.subject},
            {"title": qsTr("Names"), "value": () => page.ca.names},
            {"title": qsTr("Expires"), "value": () => page.ca.expires, "kind": "time"},
            {"title": "SHA-256", "value": () => page.ca.fingerprint, "kind": "mono"}
        ]
        actions: RequestAction {
            text: qsTr("Set issuer")
            method: "certificate.setIssuer"
            description: qsTr("This replaces all settings of the issuer. For ACME, each voter "
                              + "needs the package lego.")
            doneText: qsTr("The issuer is set")
            initial: row => ({
                "kind": row.kind, "email": row.email, "dnsProvider": row.dnsProvider,
                "server": row.server || "https://acme-v02.api.letsencrypt.org/directory"
            })
            fields: [
                {"name": "kind", "label": qsTr("Issuer"), "choices": page.issuers},
                {"name": "email", "label": qsTr("Email"), "required": true, "when": page.isAcme},
                {"name": "server", "label": qsTr("Server"), "wide": true, "when": page.isAcme},
                {"name": "acceptTerms", "label": qsTr("The server's terms of service"),
                 "type": "flag", "when": page.isAcme,
                 "choices": [{"id": "false", "name": qsTr("Not accepted")},
                             {"id": "true", "name": qsTr("Accepted")}]},
                {"name": "serverCa", "label": qsTr("The server's CA file (optional)"),
                 "type": "file", "when": page.isAcme, "advanced": true},
                {"name": "dnsProvider", "label": qsTr("DNS provider (empty: HTTP challenges)"),
                 "when": page.isAcme},
                {"name": "dnsCredentials", "label": qsTr("The provider's variables"),
                 "example": "NAME=VALUE NAME=VALUE", "type": "variables", "when": page.usesDns}
            ]
        }
    }
    UiButton {
        objectName: "certificate.saveCa"
        visible: page.caPem !== ""
        text: qsTr("Save CA certificate…")
        hint: qsTr("Browsers that import it trust the cluster's certificates")
        onClicked: picker.open()

        FilePicker {
            id: picker

            title: qsTr("Save CA certificate")
            defaultName: "ca.crt"
            saving: true
            onChosen: file => {
                const [, directory, name] = /(.*\/)(.*)/.exec(LocalFiles.path(file));
                issuer.problem = files.saveFiles(directory, {[name]: page.caPem});
            }
        }
    }
    CollectionPanel {
        title: qsTr("Certificates")
        collection: "tlsCertificates"
        emptyText: qsTr("No route uses TLS.")
        columns: [
            {"title": qsTr("State"), "field": "state", "kind": "state", "width": 130},
            {"title": qsTr("Hosts"), "field": "hosts", "kind": "mono"},
            {"title": qsTr("Issuer"), "field": "issuer", "width": 90},
            {"title": qsTr("Expires"), "field": "expires", "kind": "time", "width": 180},
            {"title": qsTr("Details"), "field": "message"}
        ]
        details: [
            {"title": "Secret", "field": "id", "kind": "mono"},
            {"title": qsTr("Next attempt"), "field": "nextAttempt", "kind": "time"},
            {"title": qsTr("Details"), "field": "message"}
        ]
        actions: RequestAction {
            text: qsTr("Renew certificate")
            method: "certificate.renew"
            description: qsTr("The request counts against the issuer's rate limits.")
            doneText: qsTr("Renewal requested")
            forOperators: true
            needsRow: true
            applies: row => row.issuer !== "user"
            initial: row => ({"name": row.id})
        }
    }
}
