// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Pulls an image to one node.
FormDialog {
    id: dialog

    required property ImagesModel model
    readonly property int half: Math.floor((dialog.availableWidth - Theme.md) / 2)

    function begin(): void {
        dialog.clear();
        dialog.open();
        image.edit();
    }

    title: qsTr("Pull an image")
    actText: qsTr("Pull")
    allowed: dialog.model.mayChange && image.text.trim() !== ""
    onSubmitted: {
        dialog.model.pull(image.text.trim(), node.value, runtime.value);
        dialog.close();
    }

    fields: [
        FormField {
            id: image

            width: dialog.availableWidth
            label: qsTr("Image")
            example: "[REGISTRY/]NAME[:TAG]"
            onAccepted: dialog.submit()
        },
        NodeChoice {
            id: node

            width: dialog.half
            session: dialog.model.session as ConsoleSession
        },
        RuntimeChoice {
            id: runtime

            width: dialog.half
        }
    ]
}
