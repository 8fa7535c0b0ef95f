// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// A part of the journal's filter; what is wrong with it stands below it.
Item {
    id: part

    required property string label
    property string trouble
    property alias text: field.text
    property alias placeholderText: field.placeholderText
    property alias input: field

    signal edited
    signal accepted
    signal dismissed

    implicitHeight: field.y + field.height + (part.trouble === "" ? 0 : sentence.height + 2)

    FormLabel {
        id: caption

        width: parent.width
        text: part.label
    }
    UiField {
        id: field

        y: caption.height + 2
        width: parent.width
        label: part.label
        mono: true
        wrong: part.trouble !== ""
        Accessible.description: part.trouble
        onTextEdited: part.edited()
        onAccepted: part.accepted()
        Keys.onEscapePressed: part.dismissed()
    }
    ErrorText {
        id: sentence

        anchors.top: field.bottom
        anchors.topMargin: 2
        height: implicitHeight
        visible: part.trouble !== ""
        text: part.trouble
        font.pixelSize: Theme.caption
        maximumLineCount: 5
    }
}
