// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// A labelled field for the path of a local file, with a button that opens a file dialog.
Column {
    id: field

    property alias text: input.text
    property alias inputName: input.objectName
    property bool saves: false
    property var nameFilters: []

    signal edited
    // The path was entered or chosen. If it is for saving, the file may be overwritten.
    signal accepted

    function accept(): void {
        picker.confirm(input.text, () => field.accepted());
    }
    function edit(): void {
        input.forceActiveFocus();
        input.selectAll();
    }
    function setUrl(url: var): void {
        input.text = LocalFiles.path(url);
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
            onAccepted: field.accept()
        }
        UiButton {
            id: browse

            glyph: "open"
            text: qsTr("Browse…")
            onClicked: picker.open()
        }
    }
    FilePicker {
        id: picker

        title: qsTr("Choose a file")
        defaultName: input.text.split("/").pop()
        saving: field.saves
        nameFilters: field.nameFilters
        onChosen: file => {
            field.setUrl(file);
            field.accepted();
        }
    }
}
