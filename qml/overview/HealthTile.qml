// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// A headline figure with a bar of its states. It links to a workspace.
AbstractButton {
    id: tile

    required property string figure
    required property string note
    // By Tone.
    required property var counts
    property int noteTone: Tone.Neutral
    readonly property int total: tile.counts.reduce((sum, count) => sum + count, 0)

    hoverEnabled: true
    Accessible.role: Accessible.Link
    Accessible.name: qsTr("%1: %2, %3").arg(tile.text).arg(tile.figure).arg(tile.note)
    Keys.onReturnPressed: tile.clicked()

    background: Rectangle {
        radius: Theme.radius
        color: tile.hovered ? Theme.hover : Theme.surface
        border.color: Theme.line

        FocusRing {
            shown: tile.visualFocus
            anchors.margins: 0
        }
    }
    contentItem: Item {
        UiText {
            id: label

            x: Theme.lg
            y: 10
            height: 24
            text: tile.text
            font.weight: Font.DemiBold
            Accessible.ignored: true
        }
        UiText {
            anchors.left: label.right
            anchors.leftMargin: Theme.xs
            anchors.right: bar.right
            anchors.baseline: label.baseline
            text: tile.figure
            font.pixelSize: tile.width > 160 ? Theme.title : Theme.body
            font.weight: Font.DemiBold
            fontSizeMode: Text.HorizontalFit
            minimumPixelSize: Theme.caption
            horizontalAlignment: Text.AlignRight
            Accessible.ignored: true
        }
        Row {
            id: bar

            readonly property int parts: tile.counts.filter(count => count > 0).length

            x: Theme.lg
            y: 40
            width: tile.width - Theme.lg * 2
            height: 4

            Repeater {
                model: [Tone.Good, Tone.Busy, Tone.Neutral, Tone.Warn, Tone.Bad]

                Item {
                    required property int modelData
                    readonly property int count: tile.counts[modelData]

                    visible: count > 0 || (tile.total === 0 && modelData === Tone.Neutral)
                    width: tile.total === 0 ? bar.width
                                            : 6 + (bar.width - 6 * bar.parts) * count / tile.total
                    height: 4

                    Rectangle {
                        width: parent.width - 2
                        height: 4
                        radius: 2
                        color: parent.modelData === Tone.Neutral ? Theme.lineStrong
                                                                 : Theme.toneFill(parent.modelData)
                    }
                }
            }
        }
        UiText {
            x: Theme.lg
            y: 49
            width: bar.width
            text: Format.oneLine(tile.note)
            color: Theme.tone(tile.noteTone)
            font.pixelSize: Theme.small
            Accessible.ignored: true
        }
    }
}
