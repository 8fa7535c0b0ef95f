// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// Chooses a local file to open or save. It asks before an existing file is replaced.
Item {
    id: picker

    property string title
    property bool saving: false
    // "All files" is appended.
    property var nameFilters: []
    // Added to a name that is saved without a suffix.
    property string suffix
    // The name that is offered for saving.
    property string defaultName: "untitled"
    property int filterIndex: 0
    property var pendingWrite: null
    readonly property var shown: dialog.item

    // `file` is a file: URL. When saving, it may be overwritten.
    signal chosen(url file)
    // The file dialog has closed and no question is open.
    signal finished

    function open(): void {
        // By URL, because importing QtQuick.Dialogs slows down the start.
        picker.load("FilePickerDialog.qml");
        // Without a dialog of the desktop, Qt opens an unthemed popup in this window.
        if (!picker.shown.openNative())
            picker.load("FileBrowser.qml");
    }
    function load(file: string): void {
        dialog.source = "";
        dialog.setSource(Qt.resolvedUrl(file), {"picker": picker});
    }
    function select(selection: url): void {
        const file = LocalFiles.resolve(selection, picker.saving ? picker.suffix : "");
        picker.confirm(LocalFiles.path(file), () => {
            picker.finished();
            picker.chosen(file);
        });
    }
    // Calls `proceed`, unless saving would replace the file at `path` and the user declines.
    function confirm(path: string, proceed: var): void {
        if (picker.saving && LocalFiles.exists(path)) {
            picker.pendingWrite = proceed;
            question.get().begin(path);
        } else {
            proceed();
        }
    }

    Loader {
        id: dialog
    }
    OnDemand {
        id: question

        sourceComponent: AskDialog {
            title: qsTr("Replace the file?")
            text: qsTr("The contents of the existing file will be lost.")
            actText: qsTr("Replace")
            namesCluster: false
            danger: true
            onConfirmed: picker.pendingWrite()
        }
    }
}
