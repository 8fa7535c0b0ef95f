// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// A container's files, with download and upload. They are listed only while this is visible.
FocusScope {
    id: browser

    property alias session: files.session
    property alias pods: files.pods
    // See ContainerFiles.target.
    required property string target
    // Why no command can run in the container, if so.
    required property string obstacle
    // What to do if the image lacks a program.
    property string advice
    readonly property var current: list.model[list.currentIndex] ?? null
    readonly property bool ready: files.error === "" && !files.loading && files.copying === ""

    function activate(): void {
        if (browser.current?.directory)
            files.open(browser.current.name);
        else if (browser.current && browser.ready)
            dialog.begin(browser.current);
    }

    // Delete would otherwise apply to the container.
    Keys.onDeletePressed: event => event.accepted = true

    ContainerFiles {
        id: files

        target: browser.visible && browser.obstacle === "" ? browser.target : ""
        onTargetChanged: {
            dialog.close();
            location.text = files.path;
        }
        onNameTaken: path => question.begin(path)
    }
    UnfinishedWork {
        describe: () => files.copying && progress.text
    }
    RowLayout {
        id: tools

        x: Theme.lg
        width: parent.width - Theme.lg * 2
        spacing: Theme.sm

        UiButton {
            objectName: "files.up"
            glyph: "up"
            hint: qsTr("Parent directory")
            enabled: files.path !== "/"
            onClicked: files.open("..")
        }
        UiField {
            id: location

            // Unlike files.path, it signals no change when a listing arrives while the user types.
            readonly property string shownPath: files.path

            objectName: "files.path"
            Layout.fillWidth: true
            label: qsTr("Directory in the container")
            mono: true
            onShownPathChanged: location.text = location.shownPath
            onAccepted: {
                files.open(location.text);
                location.text = files.path;
                list.forceActiveFocus();
            }
        }
        NoteText {
            id: progress

            Layout.maximumWidth: tools.width / 2
            visible: files.copying !== ""
            text: qsTr("%1 copied from %2").arg(Format.bytes(files.copiedBytes)).arg(files.copying)
        }
        UiButton {
            objectName: "files.cancel"
            visible: progress.visible
            text: qsTr("Cancel")
            onClicked: files.cancel()
        }
        UiButton {
            objectName: "files.download"
            glyph: "download"
            text: qsTr("Download…")
            enabled: browser.ready && browser.current !== null
            onClicked: dialog.begin(browser.current)
        }
        UiButton {
            objectName: "files.upload"
            glyph: "upload"
            text: qsTr("Upload…")
            enabled: browser.ready
            onClicked: dialog.begin(null)
        }
    }
    UiList {
        id: list

        objectName: "files.list"
        anchors.fill: parent
        anchors.topMargin: tools.height + Theme.sm
        focus: true
        activeFocusOnTab: true
        model: files.entries
        Accessible.name: qsTr("Files")
        Keys.onReturnPressed: browser.activate()

        delegate: Rectangle {
            id: row

            required property var modelData
            required property int index
            readonly property string size: row.modelData.mode.startsWith("-")
                                           ? Format.bytes(row.modelData.size) : ""

            width: list.width
            height: Theme.rowHeight
            opacity: list.showsIconOf(row) ? 1 : 0
            color: row.ListView.isCurrentItem ? Theme.selected : "transparent"
            Accessible.role: Accessible.Row
            Accessible.name: row.modelData.name

            RowLayout {
                anchors.fill: parent
                anchors.leftMargin: Theme.lg
                anchors.rightMargin: Theme.lg
                spacing: Theme.sm

                Icon {
                    name: row.modelData.directory ? "folder" : "file"
                    color: row.modelData.directory ? Theme.accent : Theme.textMuted
                }
                UiText {
                    Layout.fillWidth: true
                    text: Format.oneLine(row.modelData.name)
                }
                NoteText {
                    mono: true
                    text: [row.size, row.modelData.mode,
                        Format.moment(row.modelData.modifiedMs).padStart(21)].join("   ")
                }
            }
            MouseArea {
                anchors.fill: parent
                onPressed: {
                    list.currentIndex = row.index;
                    list.forceActiveFocus();
                }
                onDoubleClicked: browser.activate()
            }
        }
    }
    StateView {
        anchors.fill: list
        visible: list.count === 0
        kind: files.error ? "error" : files.loading ? "loading" : "empty"
        glyph: "folder"
        title: files.error ? qsTr("Cannot list the files")
                           : files.loading ? qsTr("Listing the files") : qsTr("Empty directory")
        text: browser.obstacle
              || files.error + (files.error.includes("image has no") ? ". " + browser.advice : "")
    }
    FormDialog {
        id: dialog

        // The entry to download; null for an upload.
        property var entry: null

        function begin(entry: var): void {
            dialog.entry = entry;
            local.text = entry ? Preferences.value("downloadDirectory", "~") : "";
            dialog.open();
            local.edit();
        }

        title: dialog.entry ? qsTr("Download %1").arg(dialog.entry.name)
                            : qsTr("Upload to %1").arg(files.path)
        actText: qsTr("Copy")
        allowed: local.text !== ""
        fields: Row {
            spacing: Theme.sm

            FormField {
                id: local

                objectName: "files.local"
                width: dialog.availableWidth - (dialog.entry ? 1 : 2) * (Theme.rowHeight + Theme.sm)
                label: dialog.entry ? qsTr("Local directory") : qsTr("Local file or directory")
                onAccepted: dialog.submit()
            }
            UiButton {
                objectName: "files.chooseFile"
                anchors.bottom: parent.bottom
                visible: !dialog.entry
                glyph: "file"
                hint: qsTr("Choose a file")
                onClicked: picker.open()
            }
            UiButton {
                objectName: "files.chooseDirectory"
                anchors.bottom: parent.bottom
                glyph: "folder"
                hint: qsTr("Choose a directory")
                onClicked: picker.load("DirectoryPickerDialog.qml")
            }
        }
        onSubmitted: {
            dialog.close();
            if (dialog.entry) {
                Preferences.setValue("downloadDirectory", local.text);
                files.download(dialog.entry.name, dialog.entry.directory, local.text);
            } else {
                files.upload(local.text);
            }
        }
    }
    FilePicker {
        id: picker

        title: local.label
        onChosen: file => local.text = LocalFiles.path(file)
    }
    AskDialog {
        id: question

        title: qsTr("Replace it in the container?")
        text: qsTr("Files with the same names will be lost. Other files in a directory are kept.")
        actText: qsTr("Replace")
        danger: true
        onConfirmed: files.replace()
    }
}
