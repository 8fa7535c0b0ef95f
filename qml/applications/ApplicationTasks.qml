// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// What the cluster does for an application on a schedule. Hidden if the server has no tasks.
ApplicationPanel {
    id: panel

    required property ApplicationActions actions
    // See ApplicationDetails. The tasks are read again whenever it is.
    required property var info
    readonly property string key: panel.info.key ?? ""
    // The items of the operation `tasks`, and their application.
    property var tasks: []
    property string loadedKey
    property string error

    function load(): void {
        const key = panel.info.key ?? "";
        if (key === "" || panel.actions.session.recorded)
            return;
        panel.actions.requests.send("tasks", {"name": key}, (error, reply) => {
            if (key !== panel.key)
                return;
            panel.error = error;
            if (error)
                return;
            panel.tasks = reply.items;
            panel.loadedKey = key;
        });
    }

    visible: panel.key !== "" && panel.loadedKey === panel.key
    title: qsTr("Scheduled tasks")
    note: panel.error
    count: panel.tasks.length
    onInfoChanged: panel.load()
    tools: UiButton {
        objectName: "application.schedule"
        y: 5
        height: 26
        text: qsTr("Add command…")
        refusal: panel.actions.refusal
        onClicked: form.get().begin({})
    }
    delegate: ApplicationRow {
        id: row

        required property int index
        readonly property var task: panel.tasks[row.index] ?? ({})
        readonly property string name: row.task.task ?? ""

        tone: words.tone(row.task.state ?? "")
        title: row.name === "git" ? qsTr("Deploy each new commit")
             : row.name === "update" ? qsTr("Automatic updates") : row.name
        notes: [words.text(row.task.state ?? ""), row.task.schedule, row.task.services?.join(", "),
                row.task.message]

        UiButton {
            objectName: "application.runs." + row.name
            text: qsTr("Runs…")
            onClicked: runs.get().begin(row.name, row.title)
        }
        UiButton {
            objectName: "application.editTask." + row.name
            text: qsTr("Edit…")
            refusal: panel.actions.refusal
            onClicked: row.name === "git" ? panel.actions.dialogs().editGit(panel.info.git ?? {})
                                          : form.get().begin(row.task)
        }
    }
    footer: [
        ApplicationRow {
            visible: panel.actions.edit.applies && panel.actions.source !== "helm"
                     && !panel.tasks.some(one => one.task === "update")
            title: qsTr("Automatic updates")
            notes: [qsTr("Back up, then deploy newer images")]

            UiButton {
                objectName: "application.autoupdate"
                text: qsTr("Set up…")
                refusal: panel.actions.refusal
                onClicked: form.get().begin({"task": "update"})
            }
        },
        ApplicationRow {
            visible: !!panel.info.git
            title: qsTr("Webhook")
            notes: [qsTr("Deploy a push within seconds")]

            UiButton {
                objectName: "application.webhook"
                text: qsTr("Set up…")
                refusal: panel.actions.refusal
                onClicked: webhook.get().begin()
            }
        }
    ]

    StateWords {
        id: words
    }
    OnDemand {
        id: form

        sourceComponent: ApplicationTaskDialog {
            actions: panel.actions
            serviceNames: (panel.info.services ?? []).map(one => one.name)
            taskNames: panel.tasks.map(one => one.task)
        }
    }
    OnDemand {
        id: runs

        sourceComponent: ApplicationRunsDialog { actions: panel.actions }
    }
    OnDemand {
        id: webhook

        sourceComponent: ApplicationWebhookDialog { actions: panel.actions }
    }
}
