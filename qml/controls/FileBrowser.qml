// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Qt.labs.folderlistmodel
import Quarterdeck
import Quarterdeck.Items

// The dialog of a FilePicker on a desktop that provides none. Use FilePicker instead.
FormDialog {
    id: browser

    required property FilePicker picker
    readonly property var filters: browser.picker.nameFilters.concat([qsTr("All files (*)")])
    property url directory: LocalFiles.locate("", ".")

    // Enters a directory, or chooses a file.
    function choose(path: string): void {
        const target = LocalFiles.locate(browser.directory, path);
        const needed = browser.picker.saving ? LocalFiles.locate(target, "..") : target;
        browser.errorText = "";
        if (LocalFiles.exists(LocalFiles.path(target) + "/.")) {
            browser.directory = target;
            name.edit();
        } else if (LocalFiles.exists(LocalFiles.path(needed))) {
            browser.close();
            browser.picker.select(target);
        } else {
            browser.errorText = qsTr("%1 does not exist.").arg(LocalFiles.path(needed));
        }
    }

    title: browser.picker.title
    text: LocalFiles.path(browser.directory)
    actText: browser.picker.saving ? qsTr("Save") : qsTr("Open")
    allowed: name.text !== ""
    onSubmitted: browser.choose(name.text)
    onOpened: name.edit()
    onClosed: browser.picker.finished()
    Component.onCompleted: browser.open()
    fields: [
        UiList {
            id: list

            width: browser.availableWidth
            height: 270
            Accessible.name: qsTr("Files")
            model: FolderListModel {
                // The model parses the decoded path as a URL again.
                folder: String(browser.directory).replace(/%(23|25|3F)/g, "%25$1")
                nameFilters: /\(([^(]*)\)$/.exec(browser.filters[type.index])?.[1].split(" ") ?? []
                showDirsFirst: true
                showDotAndDotDot: true
            }
            delegate: UiButton {
                id: row

                required property string fileName
                required property bool fileIsDir

                width: browser.availableWidth
                height: visible ? implicitHeight : 0
                visible: fileName !== "."
                opacity: list.showsIconOf(row) ? 1 : 0
                ghost: name.text !== fileName
                glyph: fileIsDir ? "folder" : "file"
                text: fileName
                onClicked: fileIsDir ? browser.choose(fileName) : name.text = fileName
                onDoubleClicked: browser.choose(fileName)
            }
        },
        FormField {
            id: name

            objectName: "file.name"
            width: browser.availableWidth - type.width - Theme.md
            label: qsTr("File name or path")
            text: browser.picker.saving ? browser.picker.defaultName : ""
            onAccepted: browser.submit()
        },
        FormChoice {
            id: type

            objectName: "file.type"
            width: 200
            label: qsTr("Type")
            choices: browser.filters.map((filter, index) => ({"id": String(index), "name": filter}))
            value: String(browser.picker.filterIndex)
            onChosen: value => browser.picker.filterIndex = Number(value)
        }
    ]
}
