// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// Turns an application's Git webhook on, and hands over its URL and secret.
FormDialog {
    id: dialog

    required property ApplicationActions actions
    property string key
    property string address
    property string secret

    function begin(): void {
        const key = dialog.key = dialog.actions.key;
        dialog.address = dialog.secret = dialog.errorText = "";
        dialog.open();
        dialog.actions.requests.send("webhook", {"name": key}, (error, reply) => {
            if (key !== dialog.key)
                return;
            dialog.errorText = error || reply.warnings.join("\n");
            dialog.address = reply.url ?? "";
            dialog.secret = reply.secret ?? "";
        });
    }

    title: qsTr("Webhook")
    text: qsTr("Add the URL and the secret to the repository in GitHub, GitLab, Gitea or Forgejo.")
    actText: qsTr("Turn off")
    closeText: qsTr("Close")
    danger: true
    onSubmitted: {
        dialog.close();
        dialog.actions.run("webhook", {"name": dialog.key, "enabled": false});
    }
    fields: [
        SelectableText {
            width: dialog.availableWidth
            text: PlainText.visible(dialog.address)
            Accessible.role: Accessible.StaticText
            Accessible.name: text
        },
        UiButton {
            enabled: dialog.address !== ""
            text: qsTr("Copy URL")
            onClicked: PlainText.copy(dialog.address)
        },
        UiButton {
            enabled: dialog.secret !== ""
            text: qsTr("Copy secret")
            onClicked: PlainText.copy(dialog.secret)
        }
    ]
}
