// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Terminal

// Whether a machine that was never seen before is the one that it says it is (F21).
UiDialog {
    id: dialog

    required property RemoteShell shell

    title: qsTr("Unknown SSH host key")
    width: 560
    onOpened: cancelButton.forceActiveFocus(Qt.TabFocusReason)
    onClosed: {
        if (dialog.shell)
            dialog.shell.refuse();
    }

    contentItem: DialogBody {
        DialogTitle {
            text: dialog.title
        }
        MutedParagraph {
            text: qsTr("The identity of %1 cannot be verified. Before you connect, compare "
                       + "this fingerprint with the output of ssh-keygen -l -f for the host's "
                       + "key in /etc/ssh.").arg(dialog.shell?.place ?? "")
            lineHeight: 1.3
        }
        Rectangle {
            width: parent.width
            height: prints.implicitHeight + Theme.md * 2
            radius: Theme.radius
            color: Theme.sunken
            border.color: Theme.line

            FieldGrid {
                id: prints

                x: Theme.md
                y: Theme.md
                width: parent.width - Theme.md * 2
                labelWidth: 80
                fields: [
                    {
                        "label": qsTr("Key type"),
                        "value": dialog.shell ? dialog.shell.keyKind : ""
                    },
                    {
                        "label": qsTr("Fingerprint"),
                        "value": dialog.shell ? dialog.shell.fingerprint : "",
                        "mono": true
                    },
                    {
                        "label": qsTr("MD5"),
                        "value": dialog.shell ? dialog.shell.oldFingerprint : "",
                        "mono": true
                    }
                ]
            }
        }
        DialogButtons {
            UiButton {
                id: cancelButton

                text: qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                objectName: "trustKey"
                primary: true
                text: qsTr("Trust and connect")
                onClicked: dialog.shell.trust()
            }
        }
    }
}
