// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A text field with its label above it.
Column {
    id: formField

    required property string label
    property alias text: input.text
    property alias example: input.placeholderText
    property bool secret: false

    signal accepted

    function reset(): void {
        input.text = "";
    }
    function edit(): void {
        input.forceActiveFocus();
        input.selectAll();
    }

    spacing: Theme.xs

    FormLabel {
        text: formField.label
    }
    UiField {
        id: input

        width: parent.width
        label: formField.label
        mono: true
        echoMode: formField.secret ? TextInput.Password : TextInput.Normal
        onAccepted: formField.accepted()
    }
}
