// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The wizard's first page. It remembers the package source and the SSH user.
Flow {
    id: form

    required property string action
    readonly property bool grows: form.action === "create" || form.action === "add"
    readonly property bool installs: form.action !== "reset"

    signal accepted

    function begin(nodes: string, jumpHost: string): void {
        via.text = jumpHost;
        machines.text = nodes;
        machines.edit();
        force.value = "";
    }
    function submit(): var {
        const values = {"action": form.action, "minimal": minimal.value, "force": force.value};
        for (const field of Array.from(form.children).filter(item => item.visible && item.key)) {
            values[field.key] = field.text;
            if (["packages", "keyFile", "user"].includes(field.key))
                Preferences.setValue(field.objectName, field.text);
        }
        return values;
    }

    component Field: FormField {
        required property string key

        objectName: "provision." + key
        width: (form.width - form.spacing) / 2
        text: Preferences.value(objectName, key === "name" ? "quarterdeck" : "")
        onAccepted: form.accepted()
    }

    width: parent.width
    spacing: Theme.md

    Field {
        id: machines

        key: "machines"
        width: form.width
        label: form.action === "replace" ? qsTr("New machine") : qsTr("Machines")
        example: form.action === "upgrade" ? qsTr("All nodes")
                 : "10.0.0.11" + (form.grows ? " 10.0.0.12 admin@host:2222" : "")
    }
    Field { key: "user"; label: qsTr("SSH user"); example: qsTr("root, or a user with sudo") }
    Field { id: via; key: "via"; label: qsTr("SSH jump host (optional)") }
    Field {
        id: packages

        key: "packages"
        visible: form.installs
        label: qsTr("Package directory or apt repository URL")
        example: qsTr("Default: the machine's apt sources")
        width: via.width - browse.width - form.spacing
    }
    Item {
        visible: form.installs
        width: browse.width
        height: packages.height

        UiButton {
            id: browse

            objectName: "provision.browse"
            anchors.bottom: parent.bottom
            glyph: "folder"
            hint: picker.title
            onClicked: picker.open()
        }
        FilePicker {
            id: picker

            title: qsTr("Choose one of the packages")
            onChosen: file => packages.text = LocalFiles.path(file).replace(/[^\/]*$/, "")
        }
    }
    Field { key: "version"; visible: form.installs; label: qsTr("Package version (optional)") }
    Field {
        key: "keyFile"
        visible: form.installs && /^file:|:\/\//.test(packages.text)
        label: qsTr("Repository key file")
    }
    Field { key: "name"; visible: form.action === "create"; label: qsTr("Cluster name") }
    FormChoice {
        id: minimal

        objectName: "provision.minimal"
        visible: form.installs && form.action !== "upgrade"
        width: via.width
        label: qsTr("Programs for ingress, certificates and backups")
        choices: [{"id": "", "name": qsTr("Install")}, {"id": "true", "name": qsTr("Omit")}]
    }
    FormChoice {
        id: force

        objectName: "provision.force"
        visible: !form.grows
        width: via.width
        label: form.action === "upgrade" ? qsTr("If the cluster is degraded")
                                         : qsTr("If volumes or workloads would be lost")
        choices: [{"id": "", "name": qsTr("Stop")}, {"id": "true", "name": qsTr("Force")}]
    }
}
