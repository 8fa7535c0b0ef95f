// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Chooses a kubeconfig file and one of its contexts. A credential plug-in is shown before it runs.
FormDialog {
    id: dialog

    // What the new tab lists, such as "pods".
    property string resource
    // The result of Clusters.readKubeconfig().
    property var config: ({})
    property var contexts: []
    readonly property var context: dialog.contexts[choice.index] ?? ({})
    readonly property string plugin: dialog.context.plugin ?? ""

    function begin(resource: string): void {
        dialog.resource = resource;
        path.text = path.text || Clusters.defaultKubeconfig();
        dialog.contexts = [];
        dialog.errorText = ns.text = "";
        dialog.open();
        path.edit();
    }
    // For RecentContexts.
    function remember(entry: string): void {
        const others = Preferences.value("kubeconfigs", "").split("\t")
            .filter(each => each !== "" && each !== entry);
        Preferences.setValue("kubeconfigs", [entry, ...others.slice(0, 5)].join("\t"));
    }
    function read(file: string): void {
        dialog.config = Clusters.readKubeconfig(file);
        path.text = dialog.config.path;
        dialog.errorText = dialog.config.error;
        dialog.contexts = Array.from(dialog.config.contexts);
        choice.value = dialog.config.current || (dialog.contexts[0]?.id ?? "");
    }

    title: qsTr("Open a kubeconfig")
    text: qsTr("Show any Kubernetes cluster with the credentials of a context.")
    actText: {
        if (dialog.contexts.length === 0)
            return qsTr("Read the file");
        return dialog.plugin !== "" ? qsTr("Run the command and connect") : qsTr("Connect");
    }
    allowed: dialog.contexts.length === 0 || choice.index >= 0
    fields: [
        FormField {
            id: path

            objectName: "kubeconfig.file"
            width: dialog.availableWidth - browse.width - Theme.md
            label: qsTr("File")
            onTextChanged: dialog.contexts = []
            onAccepted: dialog.read(path.text)
        },
        Item {
            width: browse.width
            height: path.height

            UiButton {
                id: browse

                anchors.bottom: parent.bottom
                text: qsTr("Browse")
                onClicked: picker.open()
            }
            FilePicker {
                id: picker

                title: qsTr("Choose a kubeconfig")
                onChosen: file => dialog.read(String(file))
            }
        },
        FormChoice {
            id: choice

            objectName: "kubeconfig.context"
            width: dialog.availableWidth
            visible: dialog.contexts.length > 0
            label: qsTr("Context")
            choices: dialog.contexts
        },
        FormField {
            id: ns

            objectName: "kubeconfig.namespace"
            width: dialog.availableWidth
            visible: choice.visible
            label: qsTr("Namespace")
            example: dialog.context.namespaces || dialog.context.ns || qsTr("All namespaces")
        },
        FieldGrid {
            width: dialog.availableWidth
            visible: choice.index >= 0
            labelWidth: 80
            fields: [[qsTr("Server"), dialog.context.server ?? ""],
                [qsTr("Command"), dialog.plugin]].map(entry => ({
                "label": entry[0],
                "value": entry[1],
                "mono": true
            }))
        },
        NoticeStrip {
            width: dialog.availableWidth
            lines: [
                dialog.plugin && qsTr("This context runs the command above on this computer to get "
                                      + "credentials. Connect only if you trust the file."),
                dialog.context.insecure ? qsTr("The server's identity is not verified.") : ""
            ]
        }
    ]
    onSubmitted: {
        if (dialog.contexts.length === 0) {
            dialog.read(path.text);
            path.edit(); // a repeated key press must not confirm a command
            return;
        }
        dialog.errorText = Clusters.openKubeconfig(dialog.config.path, choice.value, dialog.plugin,
                                                   ns.text.trim());
        if (dialog.errorText !== "")
            return;
        dialog.remember([dialog.config.path, choice.value, ns.text.trim()].join("\n"));
        dialog.close();
        Clusters.current.showObject("kube", dialog.resource || "deployments", "");
    }
}
