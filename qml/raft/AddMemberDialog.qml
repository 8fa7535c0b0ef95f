// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Lets a machine into the cluster: what the majority is then, and the command to run there.
UiDialog {
    id: dialog

    required property ConsoleSession session
    property bool forWorkers: false
    readonly property JoinInvitation invitation: dialog.session.invitation
    readonly property bool issued: dialog.invitation.command !== ""

    function begin(): void {
        dialog.invitation.forget();
        dialog.invitation.forWorkers = dialog.forWorkers;
        dialog.open();
        issueButton.forceActiveFocus(Qt.TabFocusReason);
    }
    function copy(): void {
        command.selectAll();
        command.copy();
    }

    onIssuedChanged: {
        if (dialog.issued)
            copyButton.forceActiveFocus(Qt.TabFocusReason);
    }
    title: dialog.forWorkers ? qsTr("Add workers?") : qsTr("Add a member?")
    width: 620
    onClosed: dialog.invitation.forget()

    contentItem: DialogBody {
        DialogTitle {
            text: dialog.title
        }
        MutedParagraph {
            objectName: "addMemberText"
            text: dialog.forWorkers
                  ? qsTr("Workers run workloads, but have no vote and no copy of the store. A "
                         + "token admits any number of them for 24 hours; anyone who has it can "
                         + "join.")
                  : dialog.session.raft.withOneMore + " "
                  + qsTr("The node joins as a learner, and votes once it has caught up. A token "
                         + "admits one node within 15 minutes; anyone who has it can join.")
            lineHeight: 1.3
        }
        UiText {
            width: parent.width
            visible: dialog.issued
            text: qsTr("Run this as root on the new node:")
            wrapMode: Text.Wrap
        }
        Rectangle {
            width: parent.width
            height: command.implicitHeight + Theme.md * 2
            visible: dialog.issued
            radius: Theme.radiusSmall
            color: Theme.sunken
            border.color: Theme.line

            SelectableText {
                id: command

                objectName: "joinCommand"
                anchors.fill: parent
                anchors.margins: Theme.md
                text: dialog.invitation.command
                font.pixelSize: Theme.body
                wrapMode: TextEdit.WrapAnywhere
                Accessible.role: Accessible.StaticText
                Accessible.name: command.text
            }
        }
        MutedParagraph {
            visible: dialog.issued
            text: qsTr("Valid until %1.")
                  .arg(Qt.formatDateTime(dialog.invitation.expires,
                                         dialog.forWorkers ? "yyyy-MM-dd HH:mm" : "HH:mm:ss"))
        }
        ErrorText {
            objectName: "addMemberTrouble"
            text: dialog.invitation.trouble
            wrapMode: Text.WrapAtWordBoundaryOrAnywhere
            maximumLineCount: 5
        }
        DialogButtons {
            UiButton {
                text: dialog.issued ? qsTr("Close") : qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                id: issueButton

                objectName: "issueToken"
                visible: !dialog.issued
                enabled: !dialog.invitation.busy
                primary: true
                text: qsTr("Issue a token")
                onClicked: dialog.session.inviteMember()
            }
            UiButton {
                id: copyButton

                objectName: "copyCommand"
                visible: dialog.issued
                primary: true
                text: qsTr("Copy command")
                onClicked: dialog.copy()
            }
        }
    }
}
