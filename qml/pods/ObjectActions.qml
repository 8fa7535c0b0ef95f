// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The actions on the selected object, and their dialogs.
ActionBar {
    id: actions

    required property ObjectDetails details
    required property PortForwards forwards
    required property string clusterName
    readonly property PodsModel model: actions.details.model
    readonly property var object: actions.details.object
    readonly property var possible: Array.from(actions.object.verbs ?? [])
    // verb: [label, glyph, key, name of the key]
    readonly property var catalog: ({
        "scale": [qsTr("Scale"), "", Qt.Key_S, "S"],
        "restart": [qsTr("Restart"), "", Qt.Key_R, "R"],
        "pause": [qsTr("Pause"), "", Qt.Key_P, "P"],
        "resume": [qsTr("Resume"), "", Qt.Key_P, "P"],
        "undo": [qsTr("Roll back"), "undo", Qt.Key_U, "U"],
        "forward": [qsTr("Forward port"), "plug", Qt.Key_W, "W"],
        "edit": [qsTr("Edit"), "edit", Qt.Key_E, "E"],
        "delete": [qsTr("Delete"), "trash", Qt.Key_Delete, "Del"]
    })
    // The object as it was when a dialog opened; the selection may change meanwhile.
    property var target: ({})
    readonly property string targetText: {
        const { kind = "", name = "", ns = "" } = actions.target;
        const text = ns ? qsTr("%1 %2 in namespace %3 of %4.").arg(kind).arg(name).arg(ns)
                        : qsTr("%1 %2 of %3.").arg(kind).arg(name);
        return text.arg(actions.clusterName);
    }
    readonly property string deletionWarning:
        actions.object.kind === "CustomResourceDefinition.apiextensions.k8s.io"
        ? " " + qsTr("Deleting a definition deletes all objects of its kind.")
        : ["Namespace", "PersistentVolumeClaim"].includes(actions.object.kind)
          && !actions.model.session?.kubernetesOnly
          ? " " + qsTr("Its data stays in the trash for 7 days.") : ""

    readonly property var permissions: ({"scale": scaling, "delete": deleting,
                                         "forward": forwarding, "shell": executing})
    // Empty under All kinds, where `object.denied` applies.
    readonly property string reviewedKind: actions.model.section === "kinds"
                                           ? "" : actions.object.kind ?? ""

    signal editWanted(string key)

    function refusalOf(verb: string): string {
        return (actions.object.denied ?? []).includes(verb) ? qsTr("Your role does not allow this.")
               : (actions.permissions[verb] ?? changing).reason;
    }
    function isAllowed(verb: string): bool {
        const isMasked = actions.object.kind === "Secret" && !actions.details.revealed;
        return actions.model.mayChange && !(verb === "edit" && isMasked)
                && actions.refusalOf(verb) === "";
    }
    function handleKey(key: int): bool {
        const verb = actions.possible.find(each => actions.catalog[each][2] === key);
        if (verb && actions.isAllowed(verb))
            actions.begin(verb);
        return verb !== undefined;
    }
    function beginFor(verb: string, keys: var): void {
        if (keys.length === 1) {
            actions.model.table.currentKey = keys[0];
            if (actions.possible.includes(verb) && actions.isAllowed(verb))
                actions.begin(verb);
        } else if (verb === "delete") {
            removal.prepare(keys);
            deleteDialog.askMany(keys);
        } else {
            restartManyDialog.askMany(keys);
        }
    }
    function restartAll(keys: var): void {
        for (const key of keys) {
            if (/^(Deployment|DaemonSet|StatefulSet)\//.test(key))
                actions.model.restart(key);
            else
                actions.model.failed(qsTr("Cannot restart %1").arg(key),
                                     qsTr("This kind of workload has no rollouts."));
        }
    }
    function begin(verb: string): void {
        const target = actions.target = Object.assign({}, actions.object);
        if (verb === "scale") {
            replicas.text = target.replicas;
            scaleDialog.open();
            replicas.edit();
        } else if (verb === "forward") {
            remotePort.text = target.port || "";
            localPort.text = forwardDialog.errorText = "";
            forwardDialog.open();
            remotePort.edit();
        } else if (verb === "undo") {
            undoDialog.get().begin("history", target.key.replace("Deployment/", ""), "deployment");
        } else if (verb === "restart") {
            restartDialog.begin(target.name);
        } else if (verb === "delete") {
            removal.prepare([target.key]);
            deleteDialog.ask(target.name);
        } else if (verb === "edit") {
            actions.editWanted(target.key);
        } else {
            actions.model.setPaused(target.key, verb === "pause");
        }
    }

    component ObjectVerb: Verb {
        required property string verb
        readonly property var entry: actions.catalog[verb]

        objectName: verb + "Object"
        applies: actions.possible.includes(verb)
        enabled: actions.isAllowed(verb)
        refusal: actions.refusalOf(verb)
        text: entry[0]
        shortcut: entry[3]
        hint: `${entry[0]} (${entry[3]})`
        onTriggered: actions.begin(verb)
    }

    verbs: [
        ObjectVerb { verb: "resume"; primary: true },
        ObjectVerb { verb: "scale" },
        ObjectVerb { verb: "restart" },
        ObjectVerb { verb: "forward" },
        ObjectVerb { verb: "edit" },
        ObjectVerb { verb: "undo" },
        ObjectVerb { verb: "pause" },
        ObjectVerb { verb: "delete"; danger: true }
    ]

    component Right: Permission {
        session: actions.model.session
        ns: actions.object.ns ?? ""
        name: actions.object.name ?? ""
        resource: actions.reviewedKind
    }
    Right { id: changing }
    Right { id: deleting; verb: "delete" }
    Right { id: scaling; resource: actions.reviewedKind && actions.reviewedKind + "/scale" }
    Right { id: forwarding; verb: "create"; resource: actions.reviewedKind && "pods/portforward" }
    Right { id: executing; verb: "create"; resource: actions.reviewedKind && "pods/exec" }
    // A dialog belongs to the cluster on which it was opened.
    Connections {
        target: actions.model

        function onConnectionChanged(): void {
            for (const dialog of [scaleDialog, forwardDialog, restartDialog,
                                  restartManyDialog, deleteDialog])
                dialog.close();
        }
    }
    FormDialog {
        id: scaleDialog

        width: 460
        title: qsTr("Scale this workload")
        text: actions.targetText + (danger ? " " + qsTr("With 0, it stops serving.") : "")
        danger: /^0+$/.test(replicas.text)
        actText: qsTr("Scale")
        allowed: actions.model.mayChange && /^\d{1,6}$/.test(replicas.text)
        fields: FormField {
            id: replicas

            width: 160
            label: qsTr("Replicas")
            onAccepted: scaleDialog.submit()
        }
        onSubmitted: {
            scaleDialog.close();
            actions.model.scale(actions.target.key, Number(replicas.text));
        }
    }
    FormDialog {
        id: forwardDialog

        width: 460
        title: qsTr("Forward a port")
        text: actions.targetText + " " + qsTr("Any local user can connect to the port.")
        actText: qsTr("Forward port")
        allowed: /^\d{1,5}$/.test(remotePort.text) && /^\d{0,5}$/.test(localPort.text)
        fields: [
            FormField {
                id: remotePort

                width: 190
                label: qsTr("Remote port")
                onAccepted: forwardDialog.submit()
            },
            FormField {
                id: localPort

                width: 190
                label: qsTr("Local port on 127.0.0.1")
                example: qsTr("any free port")
                onAccepted: forwardDialog.submit()
            }
        ]
        onSubmitted: {
            forwardDialog.errorText = actions.forwards.start(
                        actions.target.key, Number(remotePort.text), Number(localPort.text));
            if (forwardDialog.errorText === "")
                forwardDialog.close();
        }
    }
    OnDemand {
        id: undoDialog

        sourceComponent: DeployDialog { session: actions.model.session }
    }
    AskDialog {
        id: restartDialog

        title: qsTr("Restart this workload?")
        text: qsTr("Replaced pods lose their emptyDir data.") + " " + actions.targetText + " "
              + qsTr("A rollout replaces all its pods.")
        actText: qsTr("Restart")
        allowed: actions.model.mayChange
        onConfirmed: actions.model.restart(actions.target.key)
    }
    ConfirmDialog {
        id: restartManyDialog

        title: qsTr("Restart these workloads?")
        text: qsTr("Replaced pods lose their emptyDir data.") + " "
              + qsTr("Rollouts replace all their pods in %1.").arg(actions.clusterName)
        actText: qsTr("Restart")
        allowed: actions.model.mayChange
        onConfirmedMany: keys => actions.restartAll(keys)
    }
    ObjectRemoval {
        id: removal

        model: actions.model
    }
    UnfinishedWork {
        describe: () => {
            const count = removal.pending();
            return count > 0 ? qsTr("Action in progress (objects left: %1)").arg(count) : "";
        }
    }
    ConfirmDialog {
        id: deleteDialog

        title: qsTr("Delete this object?")
        text: qsTr("The object is lost, with everything that it owns or contains.") + " "
              + actions.targetText + actions.deletionWarning
        actText: qsTr("Delete")
        allowed: actions.model.mayChange
        manyTitle: qsTr("Delete these objects?")
        manyText: qsTr("They are deleted from %1, with the objects that they own.")
                  .arg(actions.clusterName) + actions.deletionWarning
        onConfirmed: removal.confirm()
        onConfirmedMany: removal.confirm()
    }
}
