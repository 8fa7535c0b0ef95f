// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Opens a capture, or saves one of the visible cluster.
FilePicker {
    id: picker

    function choose(save: bool): void {
        picker.saving = save;
        picker.open();
    }

    title: picker.saving ? qsTr("Save capture") : qsTr("Open capture")
    defaultName: "capture-" + Qt.formatDate(new Date(), Qt.ISODate)
    suffix: "qdcapture"
    nameFilters: [qsTr("Captures (*.qdcapture)")]
    onChosen: file => picker.saving ? Clusters.saveCapture(file) : Clusters.openCapture(file)
}
