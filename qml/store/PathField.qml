// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs
import Quarterdeck

// A labelled field for the path of a local file, with a button that opens a file dialog.
Column {
    id: field

    property alias text: input.text
    property alias inputName: input.objectName
    property bool saves: false
    property var nameFilters: []

    signal edited
    signal accepted
    // A file was chosen in the dialog.
    signal picked

    function edit(): void {
        input.forceActiveFocus();
        input.selectAll();
    }
    function setUrl(url: var): void {
        input.text = decodeURIComponent(String(url).replace(/^file:\/\//, ""));
        field.edited();
    }

    spacing: Theme.xs

    FormLabel {
        text: input.label
    }
    Row {
        spacing: Theme.sm

        UiField {
            id: input

            width: field.width - browse.width - Theme.sm
            label: qsTr("File")
            mono: true
            onTextEdited: field.edited()
            onAccepted: field.accepted()
        }
        UiButton {
            id: browse

            glyph: "open"
            text: qsTr("Browse…")
            onClicked: {
                picker.active = false;
                picker.active = true;
            }
        }
    }
    Loader {
        id: picker

        active: false
        visible: false
        sourceComponent: FileDialog {
            id: files

            title: qsTr("Choose a file")
            fileMode: field.saves ? FileDialog.SaveFile : FileDialog.OpenFile
            nameFilters: field.nameFilters.concat([qsTr("All files (*)")])
            onAccepted: {
                field.setUrl(files.selectedFile);
                field.picked();
            }
            Component.onCompleted: files.open()
        }
    }
}
