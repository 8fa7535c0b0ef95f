// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models
import Quarterdeck.Terminal

// Opens a shell through the cluster connection or over SSH.
UiDialog {
    id: dialog

    required property ConsoleSession session
    required property ShellList shells
    property bool ssh: false
    readonly property bool valid: host.text.trim() !== "" && (!dialog.ssh || port.acceptableInput)

    function begin(): void {
        dialog.ssh = !dialog.session.mayAdminister;
        host.text = host.text || dialog.session.nodeName;
        user.text = Shells.user;
        port.text = Shells.port;
        keyFile.text = Shells.keyFile;
        dialog.open();
        host.edit();
    }
    function connectNow(): void {
        if (!dialog.valid)
            return;
        dialog.close();
        if (!dialog.ssh) {
            dialog.shells.openOnNode(host.text.trim(), "");
            return;
        }
        Shells.user = user.text.trim() || "core";
        Shells.port = Number(port.text);
        Shells.keyFile = keyFile.text.trim();
        dialog.shells.openSsh(host.text.trim());
    }

    title: qsTr("New shell")
    width: 460

    contentItem: DialogBody {
        DialogTitle {
            bottomPadding: Theme.xs
            text: dialog.title
        }
        Segmented {
            objectName: "shellTransport"
            visible: dialog.session.mayAdminister
            label: qsTr("Connection")
            choices: [
                {
                    "value": "control",
                    "text": qsTr("Cluster connection")
                },
                {
                    "value": "ssh",
                    "text": qsTr("SSH")
                }
            ]
            value: dialog.ssh ? "ssh" : "control"
            onChosen: value => dialog.ssh = value === "ssh"
        }
        FormField {
            id: host

            objectName: "shellAddress"
            width: parent.width
            label: dialog.ssh ? qsTr("Node name or address") : qsTr("Node")
            onAccepted: dialog.connectNow()
        }
        Row {
            width: parent.width
            visible: dialog.ssh
            spacing: Theme.sm

            FormField {
                id: user

                objectName: "shellUser"
                width: parent.width - port.width - parent.spacing
                label: qsTr("User")
                onAccepted: dialog.connectNow()
            }
            FormField {
                id: port

                readonly property bool acceptableInput: /^\d+$/.test(port.text)
                    && Number(port.text) >= 1 && Number(port.text) <= 65535

                objectName: "shellPort"
                width: 90
                label: qsTr("Port")
                onAccepted: dialog.connectNow()
            }
        }
        FormField {
            id: keyFile

            objectName: "shellKeyFile"
            width: parent.width
            visible: dialog.ssh
            label: qsTr("Private key file (empty: use ssh-agent)")
            onAccepted: dialog.connectNow()
        }
        DialogButtons {
            topPadding: Theme.xs

            UiButton {
                text: qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                objectName: "openShell"
                primary: true
                enabled: dialog.valid
                text: qsTr("Connect")
                onClicked: dialog.connectNow()
            }
        }
    }
}
