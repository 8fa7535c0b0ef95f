// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A labelled field, or with `choices` a list, followed by its buttons. The owner stores the value.
Column {
    id: field

    required property string label
    property string value
    property string fallback
    property string example
    property bool secret: false
    property var choices: []
    property alias buttons: tools.data

    signal edited(string text)
    signal accepted
    signal finished

    function edit(): void {
        input.forceActiveFocus();
    }

    spacing: Theme.xs

    FormLabel {
        width: field.width
        text: field.label
    }
    Row {
        spacing: Theme.xs

        UiField {
            id: input

            width: field.width - (tools.width > 0 ? tools.width + Theme.xs : 0)
            visible: field.choices.length === 0
            label: field.label
            text: field.value
            maximumLength: 1 << 20
            echoMode: field.secret ? TextInput.Password : TextInput.Normal
            // An example must not look like a default.
            placeholderText: field.example ? qsTr("such as %1").arg(field.example) : field.fallback
            onTextEdited: field.edited(text)
            onAccepted: field.accepted()
            onEditingFinished: field.finished()
        }
        Loader {
            width: input.width
            active: field.choices.length > 0
            visible: active
            sourceComponent: FormChoice {
                label: field.label
                choices: field.choices
                value: field.value
                showsLabel: false
                setsValue: false
                onChosen: value => field.edited(value)
            }
        }
        Row { id: tools }
    }
}
