// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs
import Quarterdeck.Models

// The file dialog that opens a capture, or saves one of the visible cluster.
Item {
    id: picker

    function choose(save: bool): void {
        files.fileMode = save ? FileDialog.SaveFile : FileDialog.OpenFile;
        files.title = save ? qsTr("Save capture") : qsTr("Open capture");
        files.acceptLabel = save ? qsTr("Save") : qsTr("Open");
        files.open();
    }

    FileDialog {
        id: files

        defaultSuffix: "qdcapture"
        nameFilters: [qsTr("Captures (*.qdcapture)"), qsTr("All files (*)")]
        onAccepted: {
            // Qt 6.4's own dialog returns a typed name without a scheme or suffix.
            const file = String(files.selectedFile).replace(/^\//, "file:///");
            if (files.fileMode === FileDialog.SaveFile)
                Clusters.saveCapture(/\.[^\/]*$/.test(file) ? file : file + ".qdcapture");
            else
                Clusters.openCapture(file);
        }
    }
}
