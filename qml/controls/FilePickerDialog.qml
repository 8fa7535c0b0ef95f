// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs
import Quarterdeck

// The dialog of a FilePicker. Use FilePicker instead.
FileDialog {
    id: files

    required property FilePicker picker

    title: files.picker.title
    fileMode: files.picker.saving ? FileDialog.SaveFile : FileDialog.OpenFile
    acceptLabel: files.picker.saving ? qsTr("Save") : qsTr("Open")
    nameFilters: files.picker.nameFilters.concat([qsTr("All files (*)")])
    // Qt 6.4's own dialog never asks, so FilePicker asks for all platforms.
    // qmllint disable
    options: FileDialog.DontConfirmOverwrite
    // qmllint enable
    onAccepted: {
        files.picker.filterIndex = files.selectedNameFilter.index;
        files.picker.select(files.selectedFile);
    }
    onRejected: files.picker.finished()
    Component.onCompleted: files.open()
}
