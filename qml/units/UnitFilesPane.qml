// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// A node's unit as it is: its unit file and its drop-ins, in the order in which they count.
// files: [{path, text}]
Item {
    id: pane

    required property var files

    Rectangle {
        anchors.fill: parent
        color: Theme.surface
    }
    SectionTitle {
        id: heading

        x: Theme.lg
        y: Theme.sm
        width: parent.width - Theme.lg * 2
        text: qsTr("Current files")
        note: pane.files.length === 1 ? qsTr("1 file") : qsTr("%1 files").arg(pane.files.length)
    }
    UiFlickable {
        id: flick

        anchors.top: heading.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        contentHeight: all.height + Theme.lg

        Column {
            id: all

            x: Theme.lg
            width: flick.width - Theme.lg * 2
            spacing: Theme.sm

            Repeater {
                model: pane.files

                Column {
                    id: file

                    required property var modelData

                    width: all.width
                    spacing: Theme.xs

                    NoteText {
                        width: parent.width
                        text: file.modelData.path
                        wrapMode: Text.WrapAnywhere
                        maximumLineCount: 3
                    }
                    Rectangle {
                        width: parent.width
                        height: content.implicitHeight
                        radius: Theme.radiusSmall
                        color: Theme.sunken
                        border.color: Theme.line

                        SelectableText {
                            id: content

                            width: parent.width
                            padding: Theme.sm
                            text: PlainText.visible(file.modelData.text)
                            Accessible.role: Accessible.StaticText
                            Accessible.name: file.modelData.path + ": " + text

                            UnitTextColors {
                                textDocument: content.textDocument
                            }
                        }
                    }
                }
            }
        }
    }
}
