// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs
import Quarterdeck

// The dialog of a FilePicker that chooses a directory. Use FilePicker instead.
FolderDialog {
    id: dialog

    required property FilePicker picker

    title: dialog.picker.title
    onAccepted: dialog.picker.select(dialog.selectedFolder)
    onRejected: dialog.picker.finished()
    Component.onCompleted: dialog.open()
}
