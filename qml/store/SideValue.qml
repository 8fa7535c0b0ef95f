// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// One of two values side by side, to read and to copy from.
Item {
    id: side

    required property string title
    required property string text
    property string absent // said instead, when there is no value
    property string note

    UiText {
        id: heading

        height: 24
        text: side.title
        font.pixelSize: Theme.small
        font.weight: Font.DemiBold
        Accessible.role: Accessible.Heading
    }
    NoteText {
        anchors.right: parent.right
        anchors.left: heading.right
        anchors.leftMargin: Theme.sm
        height: 24
        horizontalAlignment: Text.AlignRight
        text: side.note
    }
    Rectangle {
        anchors.top: heading.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        radius: Theme.radius
        color: Theme.sunken
        border.color: Theme.line
        clip: true

        FocusRing {
            shown: content.activeFocus
        }
        UiFlickable {
            anchors.fill: parent
            anchors.margins: 1
            contentWidth: width
            contentHeight: content.implicitHeight

            SelectableText {
                id: content

                width: parent.width
                padding: Theme.sm
                rightPadding: Theme.md // beside the scroll bar
                activeFocusOnTab: true
                text: PlainText.visible(side.text)
                Accessible.role: Accessible.EditableText
                Accessible.readOnly: true
                Accessible.name: side.title
            }
        }
        UiText {
            anchors.centerIn: parent
            width: parent.width - Theme.lg * 2
            horizontalAlignment: Text.AlignHCenter
            wrapMode: Text.Wrap
            maximumLineCount: 3
            visible: text !== ""
            text: side.absent || (side.text === "" ? qsTr("The value is empty.") : "")
            color: Theme.textMuted
        }
    }
}
