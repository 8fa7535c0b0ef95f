// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// Shown below a filter field: its error, suggestions, or the syntax. The field keeps the focus.
Item {
    id: root

    property string errorText
    // {label, note, text}
    property var suggestions: []
    property bool showsSyntax: false

    signal chosen(string text)

    Popup {
        y: root.height + Theme.xs
        width: 320
        margins: Theme.sm
        padding: Theme.xs
        visible: true
        closePolicy: Popup.NoAutoClose
        background: Rectangle {
            color: Theme.raised
            border.color: Theme.lineStrong
            radius: Theme.radius
        }
        contentItem: Column {
            id: content

            ErrorText {
                objectName: "filterError"
                padding: Theme.sm
                text: root.errorText
                maximumLineCount: 4
            }
            Repeater {
                model: root.suggestions

                UiMenuItem {
                    required property var modelData
                    required property int index

                    objectName: "filterSuggestion"
                    width: content.width
                    focusPolicy: Qt.NoFocus
                    glyph: "filter"
                    text: modelData.label
                    keys: index === 0 && !root.showsSyntax ? modelData.note + " · Tab"
                                                           : modelData.note
                    highlighted: hovered
                    onClicked: root.chosen(modelData.text)
                }
            }
            Repeater {
                model: !root.showsSyntax ? [] : [
                    ["web \"exit 1\"", qsTr("All words and phrases")],
                    ["web|db", qsTr("Either word")],
                    ["!web", qsTr("Exclude")],
                    ["/^web-\\d+/", qsTr("Regular expression")],
                    ["name:web", qsTr("Column or label contains")],
                    ["state=failed", qsTr("Equals; != for the opposite")],
                    ["restarts>3", qsTr("Compare numbers")]
                ]

                Row {
                    id: example

                    required property var modelData

                    leftPadding: Theme.sm
                    Accessible.ignored: true

                    UiText {
                        width: 116
                        height: 22
                        text: example.modelData[0]
                        mono: true
                        Accessible.ignored: true
                    }
                    NoteText {
                        width: content.width - 116 - Theme.md
                        height: 22
                        text: example.modelData[1]
                        Accessible.ignored: true
                    }
                }
            }
        }
    }
}
