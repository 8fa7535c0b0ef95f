// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Edits NAME=VALUE lines as rows. The last field adds one, or several that are pasted.
Column {
    id: list

    required property DeploySources sources
    required property string name
    required property string addLabel
    property string text
    property bool masksByName: false
    // By name: {fallback, isRequired, label} of those that a file uses, and a template's
    // {label, choices}.
    property var used: ({})
    property var hints: ({})
    readonly property var values: list.parse(list.text)
    readonly property var names: Object.keys(Object.assign({}, list.used, list.values)).sort()
        .filter(name => list.used[name] || name !== "QUARTERDECK_DOMAIN") // it follows the domain
    readonly property int maxRows: 300

    signal edited(string text)
    signal accepted

    function parse(text: string): var {
        const values = Object.create(null);
        for (const line of text.split(/\r?\n/).filter(each => !/^\s*(#|$)/.test(each)))
            values[line.split("=")[0].trim()] = line.split("=").slice(1).join("=");
        return values;
    }
    // Null removes a variable.
    function update(changes: var): void {
        const entries = Object.entries(Object.assign({}, list.values, changes));
        list.edited(entries.filter(each => each[1] !== null).map(e => e.join("=")).join("\n"));
    }
    function commit(): void {
        if (adder.value.trim())
            list.update(list.parse(adder.value));
        list.discard();
    }
    function discard(): void {
        adder.value = "";
    }

    spacing: Theme.sm

    SectionTitle {
        width: list.width
        text: list.name === "secrets" ? qsTr("Secrets") : qsTr("Variables")
    }
    Repeater {
        model: Math.min(list.names.length, list.maxRows)

        Column {
            id: row

            required property int index
            readonly property string name: list.names[row.index] ?? ""
            readonly property var about: Object.assign({}, list.used[name], list.hints[name])
            readonly property bool isSecret: list.name === "secrets" || list.masksByName
                && /(pass(word|wd|phrase)?|pwd|secret|token|salt|key(_base)?)$/i.test(row.name)
            property bool isShown: false

            onNameChanged: row.isShown = false

            DeployField {
                objectName: "deploy.variable." + row.name
                width: list.width
                label: row.about.isRequired ? qsTr("%1 (required)").arg(row.name) : row.name
                value: list.values[row.name] ?? ""
                fallback: secret && row.about.fallback ? qsTr("has a default")
                                                       : row.about.fallback ?? ""
                choices: Array.from(row.about.choices ?? [])
                secret: row.isSecret && !row.isShown
                onEdited: text => list.update({[row.name]: text.replace(/[\r\n]+$/, "")})
                onAccepted: list.accepted()
                buttons: [
                    UiButton {
                        objectName: "generate"
                        visible: row.isSecret && !list.values[row.name]
                        text: qsTr("Generate")
                        onClicked: list.update({[row.name]: list.sources.generateSecret()})
                    },
                    UiButton {
                        visible: row.isSecret && !!(list.values[row.name] || row.about.fallback)
                        ghost: true
                        text: row.isShown ? qsTr("Hide") : qsTr("Reveal")
                        onClicked: row.isShown = !row.isShown
                    },
                    UiButton {
                        visible: !list.used[row.name]
                        ghost: true
                        text: qsTr("Remove")
                        Accessible.name: qsTr("Remove %1").arg(row.name)
                        onClicked: list.update({[row.name]: null})
                    }
                ]
            }
            MutedParagraph {
                width: list.width
                visible: text !== ""
                text: row.about.label ?? ""
                font.pixelSize: Theme.small
            }
        }
    }
    NoteText {
        visible: list.names.length > list.maxRows
        text: qsTr("and %1 more").arg(list.names.length - list.maxRows)
    }
    DeployField {
        id: adder

        objectName: "deploy." + list.name
        width: list.width
        label: list.addLabel
        example: "NAME=value"
        onEdited: text => adder.value = text
        onAccepted: list.commit()
        buttons: UiButton {
            text: qsTr("Add")
            enabled: adder.value !== ""
            onClicked: list.commit()
        }
    }
}
