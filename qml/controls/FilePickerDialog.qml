// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs
import QtQuick.Templates as T
import Quarterdeck

// The dialog of a FilePicker. Use FilePicker instead.
FileDialog {
    id: files

    required property FilePicker picker
    property bool isNative: false

    function openNative(): bool {
        const overlay = files.picker.T.Overlay.overlay;
        const popups = overlay.children.length;
        if (files.picker.saving)
            files.selectedFile = `${files.currentFolder}/${files.picker.defaultName}`;
        files.open();
        files.isNative = overlay.children.length === popups;
        if (!files.isNative)
            files.close();
        return files.isNative;
    }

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
    onRejected: files.isNative && files.picker.finished()
}
