// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The questions before an operation on an application.
Item {
    id: dialogs

    required property ApplicationRequests requests
    required property string current
    // What the open dialog is about; the selection may change meanwhile.
    property string key
    property string operation
    property string service
    readonly property string subject: dialogs.service
        ? qsTr("%1 of %2").arg(dialogs.service).arg(dialogs.key) : dialogs.key

    signal accepted(string operation, var request)

    function begin(dialog: var, operation: string, service: string): void {
        dialogs.key = dialogs.current;
        dialogs.operation = operation;
        dialogs.service = service;
        dialog.clear();
        dialog.open();
    }
    function finish(dialog: var, fields: var): void {
        dialog.close();
        dialogs.accepted(dialogs.operation, Object.assign({"name": dialogs.key}, fields));
    }
    // "restart" or "stop"
    function confirm(operation: string, service: string): void {
        dialogs.key = dialogs.current;
        dialogs.operation = operation;
        dialogs.service = service;
        question.begin(dialogs.subject);
    }
    function scaleService(service: var): void {
        dialogs.begin(scaling, "scale", service.name);
        scaling.text = service.scaleLimit ?? "";
        replicas.text = service.replicas;
        replicas.edit();
    }
    // `row` has only a service for a new variable.
    function editVariable(row: var): void {
        dialogs.begin(variable, "env", row.service);
        variable.isNew = !row.name;
        variableName.text = row.name ?? "";
        variableValue.text = row.value ?? "";
        variableKind.value = row.secret ? "secrets" : "set";
        (row.name ? variableValue : variableName).edit();
    }
    function followGit(): void {
        dialogs.editGit({});
    }
    // `followed` is the field `git` of the operation `show`.
    function editGit(followed: var): void {
        dialogs.begin(git, "follow", "");
        git.errorText = "";
        git.schedule = followed.schedule ?? "";
        repository.text = followed.repository ?? "";
        branch.text = followed.ref ?? "";
        path.text = followed.path ?? "";
        login.text = followed.secret ?? "";
        fingerprint.text = followed.fingerprint ?? "";
        gitNote.text = PlainText.visible(followed.error ?? "");
        repository.edit();
    }
    // "restore" lists the application's backups, and "undelete" the deleted applications.
    function choose(operation: string): void {
        const serial = ++choice.serial;
        choice.items = null;
        choice.errorText = "";
        choice.selected = 0;
        dialogs.begin(choice, operation, "");
        dialogs.requests.send(choice.isBackup ? "backups" : "deleted",
                              choice.isBackup ? {"name": dialogs.key} : {}, (error, reply) => {
            if (serial !== choice.serial)
                return;
            choice.errorText = error;
            // A backup of only this application is complete, as far as it is concerned.
            choice.items = (reply.items ?? []).map(item => Object.assign(
                item, {"state": item.state.replace("partial", "complete")}));
        });
    }

    StateWords { id: words }
    AskDialog {
        id: question

        danger: dialogs.operation === "stop"
        title: danger ? qsTr("Stop this application?") : qsTr("Restart its containers?")
        text: danger ? qsTr("It is unavailable until you start it again. Its volumes are kept.")
                     : qsTr("A service with a volume is unavailable while it restarts.")
        actText: danger ? qsTr("Stop") : qsTr("Restart")
        onConfirmed: dialogs.finish(question, dialogs.service ? {services: [dialogs.service]} : {})
    }
    FormDialog {
        id: scaling

        width: 420
        title: qsTr("Scale %1").arg(dialogs.subject)
        actText: qsTr("Scale")
        allowed: /^\d{1,4}$/.test(replicas.text)
        onSubmitted: dialogs.finish(scaling, {"service": dialogs.service,
                                              "replicas": Number(replicas.text)})
        fields: FormField {
            id: replicas

            objectName: "application.replicas"
            width: 120
            label: qsTr("Replicas")
            onAccepted: scaling.submit()
        }
    }
    FormDialog {
        id: variable

        property bool isNew: false

        title: qsTr("Variable in %1").arg(dialogs.subject)
        text: qsTr("A change restarts the service.")
        danger: variableKind.value === "unset"
        actText: danger ? qsTr("Delete") : qsTr("Save")
        // A masked secret starts empty, and must not be erased by a stray Return.
        allowed: variableName.text !== "" && (variableValue.text !== "" || !variableValue.secret)
        onSubmitted: dialogs.finish(variable, {
            "service": dialogs.service,
            [variableKind.value]: danger ? [variableName.text]
                                         : {[variableName.text]: variableValue.text}
        })
        onClosed: variableValue.reset()
        fields: [
            FormField {
                id: variableName

                objectName: "application.variableName"
                width: variable.availableWidth
                enabled: variable.isNew
                label: qsTr("Name")
                onAccepted: variableValue.edit()
            },
            FormField {
                id: variableValue

                objectName: "application.variableValue"
                width: variable.availableWidth
                visible: !variable.danger
                label: qsTr("Value")
                secret: variableKind.value === "secrets"
                onAccepted: variable.submit()
            },
            Segmented {
                id: variableKind

                label: qsTr("Type")
                choices: Object.entries({
                    "set": qsTr("Variable"), "secrets": qsTr("Secret"), "unset": qsTr("Not set")
                }).slice(0, variable.isNew ? 2 : 3).map(([value, text]) => ({value, text}))
                onChosen: value => variableKind.value = value
            }
        ]
    }
    FormDialog {
        id: git

        property string schedule
        readonly property bool isSsh: /^\s*(ssh:|[\w.-]+@)/.test(repository.text)

        title: qsTr("Deploy %1 from Git").arg(dialogs.key)
        text: qsTr("The cluster deploys each new commit, and rolls it back if it is not healthy.")
        actText: qsTr("Follow")
        allowed: repository.text.trim() !== ""
        onSubmitted: dialogs.finish(git, {"repository": repository.text.trim(), "wait": true,
                                          "ref": branch.text.trim(), "path": path.text.trim(),
                                          "secret": login.text.trim(), "schedule": git.schedule,
                                          "fingerprint": isSsh ? fingerprint.text.trim() : ""})
        fields: [
            FormField {
                id: repository

                objectName: "application.repository"
                width: git.availableWidth
                label: qsTr("Repository")
                example: "https://git.example.org/shop.git"
                onAccepted: git.submit()
            },
            FormField {
                id: branch

                objectName: "application.ref"
                width: 200
                label: qsTr("Branch or tag")
                onAccepted: git.submit()
            },
            FormField {
                id: path

                objectName: "application.path"
                width: git.availableWidth - branch.width - Theme.md
                label: qsTr("File or directory")
                onAccepted: git.submit()
            },
            FormField {
                id: login

                width: git.availableWidth
                label: qsTr("Secret with GIT_USERNAME, GIT_PASSWORD and variables (optional)")
                onAccepted: git.submit()
            },
            FormField {
                id: fingerprint

                width: git.availableWidth
                visible: git.isSsh
                label: qsTr("Fingerprint of the server's host key")
                example: "SHA256:…"
                onAccepted: git.submit()
            },
            UiButton {
                objectName: "application.deployKey"
                visible: git.isSsh
                text: qsTr("Copy deploy key")
                onClicked: dialogs.requests.send("deploykey", {name: dialogs.key}, (error, got) => {
                    git.errorText = error;
                    gitNote.text = PlainText.visible(got.key ?? "");
                    if (!error)
                        PlainText.copy(got.key);
                })
            },
            SelectableText {
                id: gitNote

                width: git.availableWidth
                visible: text !== ""
                Accessible.role: Accessible.StaticText
                Accessible.name: text
            }
        ]
    }
    FormDialog {
        id: choice

        // Null while they load.
        property var items: null
        property int serial: 0
        property alias selected: list.selected
        readonly property var item: choice.items?.[list.selected]
        readonly property bool isBackup: dialogs.operation === "restore"
        readonly property bool replaces: isBackup || choice.item?.isDeployed === true

        title: isBackup ? qsTr("Restore the data of %1").arg(dialogs.key)
                        : qsTr("Restore a deleted application")
        text: {
            if (!choice.items?.length)
                return choice.errorText ? "" : choice.items ? qsTr("There is nothing to restore.")
                                                            : qsTr("Loading…");
            if (isBackup)
                return qsTr("It restarts with this data. The old data goes to the trash.");
            return replaces ? qsTr("It restarts with this data. The old data is kept as a copy.")
                            : qsTr("It returns with its volumes and its configuration.");
        }
        actText: qsTr("Restore")
        danger: replaces
        allowed: choice.item !== undefined
        onSubmitted: dialogs.finish(choice, isBackup ? {"id": choice.item.id}
            : Object.assign({"name": choice.item.id}, replaces ? {"replace": true} : {}))
        fields: StepList {
            id: list

            width: choice.availableWidth
            height: Math.min(300, steps.length * 54)
            steps: (choice.items ?? []).map(item => ({
                "name": choice.isBackup ? Format.moment(item.created) : item.name,
                "tone": words.tone(item.state),
                "note": choice.isBackup ? words.text(item.state) + " · " + item.volumes.join(", ")
                    : qsTr("Deleted %1, kept until %2").arg(Format.moment(item.deleted))
                                                       .arg(Format.moment(item.expires))
            }))
            onChosen: index => list.selected = index
        }
    }
}
