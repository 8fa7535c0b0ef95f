// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The dialogs that open and save a local unit file, and the target for a dropped one.
Item {
    id: picker

    required property ConsoleSession session
    property bool acceptsDrops: false

    signal chosen(url file)

    function open(): void {
        files.saving = false;
        files.open();
    }
    function save(): void {
        files.saving = true;
        files.open();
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
    FilePicker {
        id: files

        title: files.saving ? qsTr("Save unit file") : qsTr("Open unit file")
        defaultName: picker.session.draft.name
        nameFilters: [qsTr("Unit files (*.service *.socket *.timer *.path *.mount *.target)")]
        onChosen: file => {
            if (!files.saving)
                picker.chosen(file);
            else if (picker.session.draft.saveFile(file))
                picker.session.done(qsTr("Unit file saved"));
        }
    }
}
