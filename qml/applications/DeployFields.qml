// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// The fields of one source. `values` has their texts by name.
Flow {
    id: form

    property string source
    property var values: ({})
    readonly property var defaults: ["namespace", "size", "replicas"]
    // [name, width in quarters, label, example or the height of an editor, sources]
    readonly property var entries: Array.from([
        ["file", 4, qsTr("File"), "", "compose manifests"],
        ["name", 1, qsTr("Name"), "", "form compose manifests helm"],
        ["namespace", 1, qsTr("Namespace"), "default", "form manifests helm"],
        ["profiles", 3, qsTr("Profiles (optional)"), "", "compose"],
        ["image", 2, qsTr("Image"), "nginx:1.27", "form"],
        ["version", 2, qsTr("Chart version (empty: the latest)"), "", "helm"],
        ["chart", 4, qsTr("Chart: REPOSITORY/NAME, a URL or a path"), "", "helm"],
        ["ports", 2, qsTr("Ports (a domain uses the first; 8080:80 publishes 80 as 8080)"),
         "80", "form"],
        ["domain", 2, qsTr("Domain for HTTPS (optional)"), "shop.example.com", "form compose"],
        ["service", 2, qsTr("Its service (empty: the one with a port)"), "web:80", "compose"],
        ["volume", 1, qsTr("Volume path (optional)"), "/data", "form"],
        ["size", 1, qsTr("Volume size"), "1Gi", "form"],
        ["copies", 1, qsTr("Volume copies (1 or 2)"), "", "form"],
        ["replicas", 1, qsTr("Replicas"), "1", "form"],
        ["command", 4, qsTr("Command (optional)"), "", "form"],
        ["variables", 2, qsTr("Variables: NAME=VALUE on each line"), 120, "form"],
        ["secrets", 2, qsTr("Secrets: NAME=VALUE, shown only while you edit them"), 120, "form"],
        ["manifests", 4, qsTr("Manifests, with or without a file"), 220, "manifests"],
        ["values", 4, qsTr("Values (YAML)"), 220, "helm"]
    ]).filter(entry => entry[4].includes(form.source))

    spacing: Theme.md

    Repeater {
        model: form.entries

        Column {
            id: slot

            required property var modelData
            readonly property string name: slot.modelData[0]
            readonly property bool isEditor: typeof slot.modelData[3] === "number"

            objectName: "deploy." + slot.name
            width: Math.floor((form.width + Theme.md) * slot.modelData[1] / 4) - Theme.md
            spacing: Theme.xs

            FormLabel { text: slot.modelData[2] }
            UiField {
                width: slot.width
                visible: !slot.isEditor
                label: slot.modelData[2]
                // An example must not look like a default.
                placeholderText: !slot.modelData[3] || form.defaults.includes(slot.modelData[0])
                                 ? slot.modelData[3] : qsTr("such as %1").arg(slot.modelData[3])
                text: form.values[slot.name] ?? ""
                onTextEdited: form.values[slot.name] = text.trim()

                UiButton {
                    objectName: "deploy.browse"
                    x: slot.width - width
                    visible: slot.name === "file"
                    text: qsTr("Browse…")
                    onClicked: picker.open()
                }
            }
            CodeEditor {
                id: editor

                width: slot.width
                height: Number(slot.modelData[3]) || 0
                visible: slot.isEditor
                label: slot.modelData[2]
                text: form.values[slot.name] ?? ""
                area.color: slot.name !== "secrets" || area.activeFocus ? Theme.text : "transparent"
                onKeyed: event => {
                    event.accepted = event.key === Qt.Key_Tab;
                    if (event.accepted)
                        area.nextItemInFocusChain().forceActiveFocus(Qt.TabFocusReason);
                }
                onEdited: text => area.activeFocus && (form.values[slot.name] = text)

                NoteText {
                    anchors.centerIn: parent
                    visible: editor.area.color.a === 0 && editor.text.trim() !== ""
                    text: qsTr("Has hidden values. Click to show them.")
                }
            }
        }
    }
    FilePicker {
        id: picker

        onChosen: url => form.values = Object.assign({}, form.values, {file: LocalFiles.path(url)})
    }
}
