// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

OperationsPage {
    id: page

    property var report: ({})
    property bool busy: false
    readonly property StateWords words: StateWords {}
    readonly property RequestModel requests: RequestModel {
        session: page.session
        onAbandoned: page.busy = false
    }

    function run(bundle: string): void {
        page.report = {};
        page.busy = true;
        page.requests.send("console.doctor", {bundle}, {}, null, (error, reply) => {
            page.busy = false;
            page.report = Object.assign({error}, reply);
            if (reply.missing)
                page.requests.failed(qsTr("The bundle is incomplete"), reply.missing);
            else if (bundle && !error)
                page.requests.done(qsTr("Saved %1").arg(bundle));
        });
    }

    FindingList {
        width: parent.width
        session: page.session
        wraps: true
        title: qsTr("Checks")
        note: !page.report.checks ? "" : qsTr("Probed %1 of %2 nodes")
            .arg(page.report.checkedNodes).arg(page.report.nodes)
        emptyText: page.busy ? qsTr("Checking…") : page.report.error
                   || qsTr("Tests ports, clocks, disks, the pod network, Services and DNS.")
        rows: Array.from(page.report.checks ?? []).map(check => ({
            "tone": page.words.tone(check.status), "aside": page.words.text(check.status),
            "title": `${check.id}: ${check.summary}`,
            "detail": check.status === "skipped" ? "" : Array.from(check.findings).map(
                each => [each.node, each.message, each.fix].filter(Boolean).join(" · ")).join("\n")
        })).concat(Array.from(page.report.advice ?? []).map(each => ({
            "tone": Tone.Neutral, "aside": qsTr("advice"), "title": each.message, "detail": each.fix
        })))
        tools: Repeater {
            model: [qsTr("Run checks"), qsTr("Save support bundle…")]

            UiButton {
                required property int index
                required property string modelData

                objectName: index === 0 ? "doctor.run" : "doctor.bundle"
                y: 6
                height: 26
                text: modelData
                enabled: !page.busy && page.session.role !== "viewer" && !page.session.recorded
                onClicked: index === 0 ? page.run("") : picker.open()
            }
        }
    }
    FilePicker {
        id: picker

        objectName: "doctor.file"
        saving: true
        title: qsTr("Save support bundle…")
        defaultName: "support-bundle"
        suffix: "tar"
        onChosen: file => page.run(LocalFiles.path(file))
    }
}
