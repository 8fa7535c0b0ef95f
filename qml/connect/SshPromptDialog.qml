// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Terminal

// Asks for the passphrase of an SSH key, or whether to trust a jump host's key.
UiDialog {
    id: dialog

    readonly property SshPrompts prompts: Shells.prompts

    function respond(response: string): void {
        passphrase.clear();
        dialog.prompts.respond(response);
    }
    function submit(): void {
        dialog.respond(dialog.prompts.passphrase ? passphrase.text : "yes");
    }

    z: 1 // above the dialog whose action prompts
    title: dialog.prompts.sudo ? qsTr("Password for sudo")
           : dialog.prompts.password ? qsTr("SSH password")
           : dialog.prompts.machine ? qsTr("Trust this machine?")
           : dialog.prompts.passphrase ? qsTr("Unlock SSH key") : qsTr("Trust this jump host?")
    width: 520
    closePolicy: UiDialog.NoAutoClose

    contentItem: Column {
        spacing: Theme.md
        Keys.onEscapePressed: dialog.respond("")

        DialogTitle {
            text: dialog.title
        }
        MutedParagraph {
            text: dialog.prompts.password ? qsTr("The password is also tried on the next machines.")
                  : dialog.prompts.passphrase
                  ? qsTr("Enter the passphrase for this key. It is remembered until the console "
                         + "exits.")
                  : qsTr("The host key of %1 is unknown. Compare its fingerprint with the one that "
                         + "the host's administrator gives you.").arg(dialog.prompts.subject)
            lineHeight: 1.3
        }
        Rectangle {
            width: parent.width
            height: detail.implicitHeight + Theme.sm * 2
            radius: Theme.radiusSmall
            color: Theme.sunken
            border.color: Theme.line

            UiText {
                id: detail

                anchors.fill: parent
                anchors.margins: Theme.sm
                text: dialog.prompts.passphrase ? dialog.prompts.subject
                                                : dialog.prompts.fingerprint
                mono: true
                wrapMode: Text.WrapAnywhere
                maximumLineCount: 5
            }
        }
        FormLabel {
            visible: passphrase.visible
            text: passphrase.label
        }
        UiField {
            id: passphrase

            objectName: "sshPassphrase"
            width: parent.width
            visible: dialog.prompts.passphrase
            label: dialog.prompts.password ? qsTr("Password") : qsTr("Passphrase")
            echoMode: TextInput.Password
            wrong: dialog.prompts.retry
            onAccepted: dialog.submit()
        }
        UiText {
            visible: dialog.prompts.retry
            text: dialog.prompts.password ? qsTr("Wrong password. Try again.")
                                          : qsTr("Wrong passphrase. Try again.")
            color: Theme.bad
        }
        DialogButtons {
            UiButton {
                id: cancelButton

                text: qsTr("Cancel")
                onClicked: dialog.respond("")
            }
            UiButton {
                primary: true
                text: dialog.prompts.passphrase ? qsTr("Unlock") : qsTr("Trust and connect")
                onClicked: dialog.submit()
            }
        }
    }
    Connections {
        target: dialog.prompts

        function onChanged(): void {
            if (!dialog.prompts.pending) {
                passphrase.clear();
                dialog.close();
                return;
            }
            dialog.open();
            if (dialog.prompts.passphrase)
                passphrase.forceActiveFocus();
            else
                cancelButton.forceActiveFocus(Qt.TabFocusReason);
        }
    }
}
