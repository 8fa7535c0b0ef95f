// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs

// The platform's file dialog, by default for an image archive. It opens when it is created.
Item {
    id: picker

    property alias title: files.title
    property alias nameFilters: files.nameFilters

    signal chosen(url file)
    signal dismissed

    Component.onCompleted: files.open()

    FileDialog {
        id: files

        title: qsTr("Choose an image archive")
        nameFilters: [qsTr("Image archives (*.tar *.tar.gz *.tgz)"), qsTr("All files (*)")]
        onAccepted: {
            picker.chosen(files.selectedFile);
            picker.dismissed();
        }
        onRejected: picker.dismissed()
    }
}
