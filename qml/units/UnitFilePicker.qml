// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Dialogs
import Quarterdeck
import Quarterdeck.Models

// The dialogs that open and save a local unit file, and the target for a dropped one.
Item {
    id: picker

    required property ConsoleSession session
    property bool acceptsDrops: false
    property bool saving: false

    signal chosen(url file)

    function open(): void {
        picker.saving = false;
        dialog.active = true;
    }
    function save(): void {
        picker.saving = true;
        dialog.active = true;
    }

    DropArea {
        id: drop

        anchors.fill: parent
        enabled: picker.acceptsDrops
        onEntered: drag => drag.accepted = drag.hasUrls
        onDropped: event => {
            if (event.urls.length === 1)
                picker.chosen(event.urls[0]);
            else
                picker.session.failed(qsTr("Cannot open the files"),
                                      qsTr("Drop one unit file at a time."));
        }
    }
    Rectangle {
        anchors.fill: parent
        anchors.margins: Theme.md
        visible: drop.containsDrag
        radius: Theme.radius
        color: Theme.surface
        opacity: 0.94
        border.color: Theme.accent
        border.width: 2

        UiText {
            anchors.centerIn: parent
            text: qsTr("Drop a unit file to open it in the editor")
            font.pixelSize: Theme.heading
        }
    }
    Loader {
        id: dialog

        active: false
        sourceComponent: FileDialog {
            id: files

            title: picker.saving ? qsTr("Save unit file") : qsTr("Open unit file")
            fileMode: picker.saving ? FileDialog.SaveFile : FileDialog.OpenFile
            nameFilters: [qsTr("Unit files (*.service *.socket *.timer *.path *.mount *.target)"),
                qsTr("All files (*)")]
            onAccepted: {
                if (!picker.saving)
                    picker.chosen(files.selectedFile);
                else if (picker.session.draft.saveFile(files.selectedFile))
                    picker.session.done(qsTr("Unit file saved"));
                dialog.active = false;
            }
            onRejected: dialog.active = false
            Component.onCompleted: files.open()
        }
    }
}
