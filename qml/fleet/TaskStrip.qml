// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// What operators have asked of the fleet and what lasts: a line each, with how far it is.
Rectangle {
    id: strip

    required property FleetTasks tasks
    readonly property var rows: strip.tasks.rows
    readonly property int shownRows: Math.min(4, strip.rows.length)

    signal chosen(string id)

    height: visible ? 34 + strip.shownRows * 30 + Theme.xs : 0
    visible: strip.rows.length > 0
    color: Theme.surface
    Accessible.role: Accessible.Grouping
    Accessible.name: qsTr("Tasks")

    Divider {}
    UiText {
        x: Theme.lg
        height: 34
        text: qsTr("Tasks")
        font.pixelSize: Theme.small
        font.weight: Font.DemiBold
        Accessible.role: Accessible.Heading
    }
    UiList {
        id: list

        objectName: "taskRows"
        y: 34
        width: parent.width
        height: strip.shownRows * 30
        model: strip.rows
        Accessible.name: qsTr("Tasks")

        delegate: AbstractButton {
            id: row

            required property var modelData
            readonly property string far: row.modelData.all > 0 ? qsTr("%1 of %2").arg(
                                              row.modelData.done).arg(row.modelData.all) : ""

            width: list.width
            height: 30
            hoverEnabled: true
            Accessible.role: Accessible.Link
            Accessible.name: [row.modelData.title, row.modelData.stage, row.far].filter(
                                 word => word !== "").join(", ")
            Keys.onReturnPressed: row.clicked()
            onClicked: strip.chosen(row.modelData.id)

            contentItem: Item {
                StateMark {
                    x: Theme.lg
                    anchors.verticalCenter: parent.verticalCenter
                    tone: row.modelData.tone
                }
                UiText {
                    x: Theme.lg + 18
                    width: bar.x - x - Theme.lg
                    height: parent.height
                    text: Format.oneLine(row.modelData.title)
                    maximumLineCount: 1
                    color: row.hovered ? Theme.accent : Theme.text
                    Accessible.ignored: true
                }
                ProgressLine {
                    id: bar

                    anchors.right: farText.left
                    anchors.rightMargin: Theme.md
                    anchors.verticalCenter: parent.verticalCenter
                    width: 140
                    visible: row.modelData.all > 0
                    done: row.modelData.done
                    all: row.modelData.all
                    tone: row.modelData.tone
                }
                NoteText {
                    id: farText

                    anchors.right: stageText.left
                    width: 76
                    height: parent.height
                    text: row.far
                    Accessible.ignored: true
                }
                UiText {
                    id: stageText

                    anchors.right: parent.right
                    anchors.rightMargin: Theme.lg
                    width: 110
                    height: parent.height
                    text: row.modelData.stage
                    color: Theme.tone(row.modelData.tone)
                    font.pixelSize: Theme.small
                    Accessible.ignored: true
                }
            }
            background: Rectangle {
                color: {
                    if (strip.tasks.currentId === row.modelData.id)
                        return Theme.selectedIdle;
                    return row.hovered ? Theme.hover : "transparent";
                }

                FocusRing {
                    shown: row.visualFocus
                    anchors.margins: 0
                }
            }
        }
    }
}
