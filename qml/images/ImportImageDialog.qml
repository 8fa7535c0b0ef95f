// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Uploads an image archive from this computer.
FormDialog {
    id: dialog

    required property ImagesModel model

    function beginWith(file: string): void {
        dialog.clear();
        path.text = file;
        dialog.errorText = "";
        dialog.open();
        path.edit();
    }
    function begin(): void {
        dialog.beginWith("");
    }

    title: qsTr("Import an image archive")
    text: qsTr("Choose a file from docker save, or an OCI archive. The image becomes available to "
               + "both runtimes on every node.")
    actText: qsTr("Import")
    allowed: dialog.model.mayChange && path.text.trim() !== ""
    onSubmitted: {
        dialog.errorText = dialog.model.importFile(path.text.trim(), name.text.trim());
        if (dialog.errorText === "")
            dialog.close();
    }

    fields: [
        FormField {
            id: path

            width: dialog.availableWidth - browse.width - Theme.md - 1
            label: qsTr("File")
            onAccepted: dialog.submit()
        },
        Item {
            width: browse.width
            height: path.height

            UiButton {
                id: browse

                anchors.bottom: parent.bottom
                glyph: "folder"
                text: qsTr("Browse…")
                onClicked: picker.open()
            }
            FilePicker {
                id: picker

                title: qsTr("Choose an image archive")
                nameFilters: [qsTr("Image archives (*.tar *.tar.gz *.tgz)")]
                onChosen: file => path.text = dialog.model.localPath(file)
                onFinished: path.edit()
            }
        },
        FormField {
            id: name

            width: dialog.availableWidth
            label: qsTr("Image name")
            example: qsTr("the names in the archive")
            onAccepted: dialog.submit()
        }
    ]
}
