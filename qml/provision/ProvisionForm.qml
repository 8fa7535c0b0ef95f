// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The wizard's first page. It remembers the package source and the SSH settings.
Flow {
    id: form

    required property string action
    readonly property bool grows: form.action === "create" || form.action === "add"
    readonly property bool installs: form.action !== "reset"

    signal accepted

    function begin(nodes: string): void {
        machines.text = nodes;
        machines.edit();
        force.value = "";
    }
    function submit(): var {
        const values = {"action": form.action, "minimal": minimal.value, "force": force.value};
        for (const field of Array.from(form.children).filter(item => item.visible && item.key)) {
            values[field.key] = field.text;
            if (["packages", "keyFile", "user", "via"].includes(field.key))
                Preferences.setValue(field.objectName, field.text);
        }
        return values;
    }

    component Field: FormField {
        required property string key

        objectName: "provision." + key
        width: (form.width - form.spacing) / 2
        text: Preferences.value(objectName, "")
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
    Field { key: "via"; label: qsTr("SSH jump host (optional)"); example: "user@bastion:22" }
    Field {
        id: packages

        key: "packages"
        visible: form.installs
        label: qsTr("Package directory or apt repository URL")
        example: qsTr("Default: the machine's apt sources")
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
        width: packages.width
        label: qsTr("Programs for ingress, certificates and backups")
        choices: [{"id": "", "name": qsTr("Install")}, {"id": "true", "name": qsTr("Omit")}]
    }
    FormChoice {
        id: force

        objectName: "provision.force"
        visible: !form.grows
        width: packages.width
        label: form.action === "upgrade" ? qsTr("If the cluster is degraded")
                                         : qsTr("If volumes or workloads would be lost")
        choices: [{"id": "", "name": qsTr("Stop")}, {"id": "true", "name": qsTr("Force")}]
    }
}
