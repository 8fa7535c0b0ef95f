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
    readonly property string name: ApplicationWords.name(dialogs.key)
    readonly property string subject: dialogs.service
        ? qsTr("%1 of %2").arg(dialogs.service).arg(dialogs.name) : dialogs.name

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
    // "dump" or "load"
    function chooseDump(operation: string, service: string): void {
        dialogs.key = dialogs.current;
        dialogs.operation = operation;
        dialogs.service = service;
        dumpFile.open();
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
    // Asks before `what` goes back to the point `id`, or else to a backup or revision to choose.
    function goBack(what: string, id: string): void {
        const kind = what === "version" ? "deployment" : "backup";
        dialogs.choose("revert", "timeline", {"name": dialogs.current}, points => points
            .map(point => Object.assign(point, {"way": point.ways.find(way => way.what === what)}))
            .filter(point => point.way && (id ? point.id === id : point.kind === kind
                                           && !(point.isFailure && what === "version"))));
    }
    function undelete(): void {
        dialogs.choose("undelete", "deleted", {}, items => items);
    }
    // Offers what `select` returns for the items of the operation `listing`.
    function choose(operation: string, listing: string, request: var, select: var): void {
        const serial = ++choice.serial;
        choice.items = null;
        choice.errorText = "";
        choice.selected = 0;
        dialogs.begin(choice, operation, "");
        dialogs.requests.send(listing, request, (error, reply) => {
            if (serial !== choice.serial)
                return;
            choice.errorText = error || reply.warnings.join("\n");
            choice.items = select(reply.items ?? []);
            // A backup that was taken after a node had failed lacks that node's volumes.
            const counts = choice.items.map(item => item.isFailure ? 0 : item.volumes?.length ?? 0);
            choice.selected = counts.indexOf(Math.max(...counts));
            list.positionViewAtIndex(choice.selected, ListView.Contain);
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
    FilePicker {
        id: dumpFile

        objectName: "application.dumpFile"
        saving: dialogs.operation === "dump"
        title: (saving ? qsTr("Dump %1") : qsTr("Load into %1")).arg(dialogs.subject)
        suffix: "sql"
        defaultName: dialogs.key.split("/")[1] + ".sql"
        nameFilters: [qsTr("SQL dumps (*.sql)")]
        onChosen: file => {
            loading.file = LocalFiles.path(file);
            if (saving)
                dialogs.finish(loading, {"service": dialogs.service, "file": loading.file});
            else
                dialogs.begin(loading, "load", dialogs.service);
        }
    }
    FormDialog {
        id: loading

        property string file

        danger: true
        title: qsTr("Load into %1").arg(dialogs.subject)
        text: qsTr("The application stops while the dump is loaded into a copy of its data. "
                   + "An error changes nothing, and the old data stays on the timeline for 7 days.")
        actText: qsTr("Load")
        onOpened: inPlace.checked = false
        onSubmitted: dialogs.finish(loading, {"service": dialogs.service, "file": loading.file,
                                              "yes": inPlace.checked})
        fields: UiCheck {
            id: inPlace

            objectName: "application.loadsInPlace"
            width: loading.availableWidth
            text: qsTr("If no copy is possible, overwrite the data itself")
        }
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

        title: qsTr("Deploy %1 from Git").arg(dialogs.name)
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
        readonly property var way: choice.item?.way
        readonly property bool replaces: choice.item?.isDeployed === true

        title: dialogs.operation === "undelete" ? qsTr("Restore a deleted application")
            : (way?.what === "data" ? qsTr("Restore the data of %1") : qsTr("Roll back %1"))
              .arg(dialogs.name)
        text: {
            if (!choice.items?.length)
                return choice.errorText ? "" : choice.items ? qsTr("There is nothing to restore.")
                                                            : qsTr("Loading…");
            if (way)
                return "";
            return replaces ? qsTr("It restarts with this data. The old data is kept as a copy.")
                            : qsTr("It returns with its volumes and its configuration.");
        }
        actText: way && way.what !== "data" ? qsTr("Roll back") : qsTr("Restore")
        danger: way ? way.what !== "version" : replaces
        allowed: choice.item !== undefined
        onSubmitted: dialogs.finish(choice, way ? {"point": way.point, "what": way.what}
            : Object.assign({"name": choice.item.id}, replaces ? {"replace": true} : {}))
        fields: [
            StepList {
                id: list

                width: choice.availableWidth
                height: Math.min(220, steps.length * 54)
                steps: (choice.items ?? []).map(item => item.way ? {
                    "name": Format.moment(item.timeMs), "detail": item.title, "note": item.detail,
                    "tone": item.isFailure ? Tone.Warn : Tone.Good
                } : {
                    "name": item.name, "tone": words.tone(item.state),
                    "note": qsTr("Deleted %1, kept until %2").arg(Format.moment(item.deleted))
                                                             .arg(Format.moment(item.expires))
                })
                onChosen: index => list.selected = index
            },
            MutedParagraph {
                color: Theme.text
                lineHeight: 1.3
                text: (choice.way?.effects ?? []).map(effect => "•  " + effect).join("\n")
            },
            NoticeStrip {
                width: choice.availableWidth
                lines: [choice.way?.warning ?? ""]
            }
        ]
    }
}
