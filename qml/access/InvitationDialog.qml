// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// Hands over a new invitation: a line to copy, or a kubeconfig to save.
FormDialog {
    id: dialog

    property var invitation: null
    readonly property bool isFile: dialog.invitation?.text.includes("\n") ?? false
    readonly property RequestModel files: RequestModel {}

    objectName: "access.result"
    title: qsTr("Invitation")
    text: (dialog.isFile ? qsTr("The user opens this kubeconfig in the console or with kubectl.")
                         : qsTr("The user pastes this into the console's Token field, once."))
          + " " + qsTr("Send it privately. It is valid until %1, and is not shown again.")
            .arg(Format.moment(dialog.invitation?.expires))
    actText: dialog.isFile ? qsTr("Save kubeconfig…") : qsTr("Copy invitation")
    closeText: qsTr("Close")
    onInvitationChanged: dialog.invitation ? dialog.open() : dialog.errorText = ""
    onSubmitted: dialog.isFile ? picker.open() : PlainText.copy(dialog.invitation.text)
    onClosed: dialog.invitation = null

    fields: [
        SelectableText {
            objectName: "access.invitation"
            width: dialog.availableWidth
            text: dialog.isFile ? "" : PlainText.visible(dialog.invitation?.text ?? "")
            Accessible.role: Accessible.StaticText
            Accessible.name: text
        },
        FilePicker {
            id: picker

            objectName: "access.file"
            title: dialog.actText
            defaultName: "user.kubeconfig"
            saving: true
            onChosen: file => {
                const [, directory, name] = /(.*\/)(.*)/.exec(LocalFiles.path(file));
                dialog.errorText = dialog.files.saveFiles(directory,
                                                          {[name]: dialog.invitation.text});
                if (dialog.errorText === "")
                    dialog.close();
            }
        }
    ]
}
