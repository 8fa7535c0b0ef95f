// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// Labelled values, one per line: {label, value, mono}. Values can be selected and copied.
Column {
    id: grid

    required property var fields
    property int labelWidth: 104

    function copyAll(): void {
        PlainText.copy(Array.from(grid.fields).filter(field => field.value !== "").map(
                           field => field.label + ": " + field.value).join("\n"));
    }

    spacing: 6

    Repeater {
        model: grid.fields

        Item {
            id: line

            required property var modelData

            width: grid.width
            height: Math.max(18, value.implicitHeight)
            visible: line.modelData.value !== ""

            MouseArea {
                anchors.fill: parent
                z: 1
                acceptedButtons: Qt.RightButton
                onClicked: {
                    menu.active = true;
                    (menu.item as UiMenu).popup();
                }
            }
            Loader {
                id: menu

                active: false
                sourceComponent: UiMenu {
                    UiMenuItem {
                        objectName: "copyValue"
                        text: qsTr("Copy value")
                        glyph: "copy"
                        onTriggered: PlainText.copy(line.modelData.value)
                    }
                    UiMenuItem {
                        objectName: "copyFields"
                        text: qsTr("Copy all fields")
                        onTriggered: grid.copyAll()
                    }
                }
            }
            NoteText {
                width: grid.labelWidth - Theme.xs
                height: 18
                text: line.modelData.label
                Accessible.ignored: true
            }
            SelectableText {
                id: value

                x: grid.labelWidth
                width: parent.width - x
                text: PlainText.visible(line.modelData.value)
                font.family: line.modelData.mono ? Theme.monoFamily : Theme.fontFamily
                font.pixelSize: line.modelData.mono ? Theme.small : Theme.body
                Accessible.role: Accessible.StaticText
                Accessible.name: line.modelData.label + ": " + line.modelData.value
            }
        }
    }
}
