// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What needs attention in an application: a deployment, a failure, or a newer image.
Column {
    id: notices

    required property ApplicationActions actions
    required property ApplicationDetails details
    // Of the service that is doing worst.
    required property ObjectDetails worst
    // Leaves out the failures, to make room for the timeline.
    property bool isBrief: false
    readonly property var diagnosis: notices.worst.diagnosis
    readonly property var deployment: notices.details.info.deployment ?? ({})
    readonly property bool isDeploying: !!notices.deployment.running
    readonly property var outdated: (notices.details.info.services ?? []).filter(
                                        service => service.newerImage)

    signal logsWanted

    component Banner: Rectangle {
        property alias tone: content.tone
        property alias title: content.title
        property alias notes: content.notes
        property alias controls: content.controls
        property alias log: lines.text

        width: parent.width
        height: content.height + (lines.text ? lines.height + Theme.md : 0)
        radius: Theme.radius
        color: Theme.toneGround(content.tone)

        ApplicationRow {
            id: content

            x: Theme.md
            width: parent.width - Theme.md * 2
            tone: Tone.Busy
            ruled: false
        }
        UiText {
            id: lines

            x: Theme.md + 18
            y: content.height
            width: content.width - x
            mono: true
        }
    }

    spacing: Theme.sm

    IncidentList {
        id: incidents

        width: parent.width
        visible: count > 0 && !notices.isBrief
        session: notices.actions.session
        application: notices.details.key
    }
    Banner {
        objectName: "application.deployment"
        visible: (notices.deployment.state ?? "succeeded") !== "succeeded"
        tone: notices.isDeploying ? Tone.Busy
                                  : notices.deployment.state === "failed" ? Tone.Bad : Tone.Warn
        title: ({
            "rolledback": qsTr("The last deployment was rolled back"),
            "refused": qsTr("The last deployment changed nothing"),
            "failed": qsTr("The last deployment failed")
        })[notices.deployment.state] ?? qsTr("A deployment is running")
        notes: [ApplicationWords.plain(notices.deployment.message ?? ""),
                Format.moment(notices.deployment.time)]
        log: (notices.deployment.log ?? []).slice(-6).join("\n")
        controls: UiButton {
            objectName: notices.isDeploying ? "application.abort" : "application.dismiss"
            visible: notices.deployment.state !== "rollingback"
            text: notices.isDeploying ? qsTr("Roll back now") : qsTr("Dismiss")
            refusal: notices.actions.refusal
            onClicked: notices.actions.run(notices.isDeploying ? "abort" : "dismiss", {})
        }
    }
    FailureSummary {
        width: parent.width
        visible: notices.isBrief ? false : incidents.count > 0 ? lines.length > 0
                 : title !== "" && !(notices.isDeploying && tone === Tone.Busy)
        tone: notices.actions.applications.table.currentTone
        title: incidents.count > 0 ? qsTr("Its last log lines")
                                   : ApplicationWords.plain(notices.actions.app.cause ?? "")
        text: incidents.count > 0 ? "" : ApplicationWords.plain(notices.diagnosis.text ?? "")
        lines: notices.worst.lastLines.split("\n").filter(line => line !== "")
        onOpenLog: notices.logsWanted()
    }
    Banner {
        visible: notices.outdated.length > 0 && !notices.isDeploying
        title: qsTr("A newer image is available")
        notes: notices.outdated.map(service => service.image)
        controls: [
            UiButton {
                objectName: "application.backupAndUpdate"
                visible: notices.actions.backup.applies && notices.actions.upgrade.applies
                text: qsTr("Back up and update")
                refusal: notices.actions.refusal
                onClicked: notices.actions.run("update", {"backup": true})
            },
            ApplicationButton { offer: notices.actions.upgrade }
        ]
    }
}
