// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// An application's domains and ports. What has no route from here opens through a port-forward.
ApplicationPanel {
    id: panel

    required property ApplicationActions actions
    required property PodsModel pods
    required property var domains
    // See linksOf().
    readonly property var links: panel.actions.app.links ?? []
    readonly property var mainLink: panel.links.find(link => link.scheme !== "")
    // A link whose forward waits for `pods` to load.
    property var wanted: null
    readonly property bool isDue: panel.wanted !== null && !panel.pods.loading

    function forwardOf(link: var): var {
        return Array.from(forwards.rows).find(
            row => row.key === link.service && row.remotePort === link.port);
    }
    function open(link: var): void {
        panel.actions.requests.probe(link.url, isReachable => {
            if (isReachable || !link.service)
                panel.browse(link.url);
            else
                panel.wanted = link;
        });
    }
    function browse(url: string): void {
        if (!Qt.openUrlExternally(url))
            panel.actions.session.failed(qsTr("Cannot start a browser"), url);
    }
    function forward(): void {
        const link = panel.wanted;
        panel.wanted = null;
        const error = panel.forwardOf(link) ? ""
                    : mayForward.reason || forwards.start(link.service, link.port, 0);
        if (error)
            panel.actions.session.failed(qsTr("Cannot open %1").arg(link.name), error);
        else if (link.scheme)
            panel.browse(`${link.scheme}://127.0.0.1:${panel.forwardOf(link).localPort}`);
    }
    function describe(certificate: var): string {
        if (!certificate?.state)
            return "";
        return words.tone(certificate.state) === Tone.Good
            ? qsTr("Certificate valid until %1")
              .arg(Qt.formatDate(new Date(certificate.expires), qsTr("d MMM yyyy")))
            : qsTr("Certificate: %1").arg(certificate.message || words.text(certificate.state));
    }

    title: qsTr("Addresses")
    visible: panel.actions.isKube || panel.count > 0
    emptyText: qsTr("It has no domain, and publishes no port.")
    count: panel.links.length
    onIsDueChanged: {
        if (panel.isDue)
            Qt.callLater(panel.forward);
    }
    delegate: Column {
        id: row

        required property int index
        readonly property var link: panel.links[row.index] ?? ({})
        readonly property var domain: panel.domains.find(one => one.url === row.link.url)
        readonly property var forward: panel.forwardOf(row.link)

        width: panel.width - Theme.lg * 2

        ApplicationRow {
            tone: Math.max(words.tone(row.domain?.state ?? ""),
                           words.tone(row.domain?.certificate?.state ?? ""))
            title: row.link.name ?? ""
            notes: [row.domain?.message, panel.describe(row.domain?.certificate),
                    !row.link.url && qsTr("Opens through a port-forward")]

            UiButton {
                objectName: "application.forward." + row.index
                visible: !!row.link.service && !row.forward
                ghost: true
                glyph: "plug"
                hint: qsTr("Forward a port of this computer to it")
                refusal: mayForward.reason
                onClicked: panel.wanted = row.link
            }
            UiButton {
                objectName: "application.open." + row.index
                visible: !!row.link.scheme
                text: qsTr("Open")
                onClicked: panel.open(row.link)
            }
        }
        ApplicationRow {
            id: local

            visible: !!row.forward
            ruled: false
            tone: row.forward?.tone ?? 0
            title: "127.0.0.1:" + row.forward?.localPort
            notes: [qsTr("Forwarded by this console"), tone !== Tone.Good && row.forward?.state]

            UiButton {
                ghost: true
                glyph: "copy"
                hint: qsTr("Copy")
                onClicked: PlainText.copy(local.title)
            }
            UiButton {
                objectName: "application.stopForward"
                ghost: true
                glyph: "close"
                hint: qsTr("Stop forwarding")
                onClicked: forwards.stop(row.forward.localPort)
            }
        }
    }

    StateWords {
        id: words
    }
    PortForwards {
        id: forwards

        model: panel.pods
    }
    Permission {
        id: mayForward

        session: panel.actions.session
        ns: panel.pods.ns
        verb: "create"
        resource: "pods/portforward"
    }
}
