// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// One node of a rollout: an entry of UpdatesModel.rollout.tiles.
AbstractButton {
    id: tile

    required property var node
    readonly property int tone: tile.node.tone ?? Tone.Neutral
    readonly property bool downloading: tile.node.percent >= 0
    readonly property bool changing: tile.tone === Tone.Busy && !!tile.node.newVersion
                                     && tile.node.newVersion !== tile.node.version

    height: 80
    padding: Theme.md
    leftPadding: Theme.lg
    hoverEnabled: true
    text: tile.node.name ?? ""
    Accessible.role: Accessible.Button
    Accessible.name: tile.text
    Keys.onReturnPressed: tile.clicked()
    background: Rectangle {
        radius: Theme.radius
        color: tile.hovered ? Theme.hover : Theme.surface
        border.color: tile.tone >= Tone.Busy ? Theme.tone(tile.tone) : Theme.line

        FocusRing {
            shown: tile.visualFocus
        }
    }
    contentItem: Item {
        UiText {
            width: parent.width - pill.width - Theme.sm
            height: pill.height
            text: Format.oneLine(tile.text)
            font.weight: Font.DemiBold
            Accessible.ignored: true
        }
        StatePill {
            id: pill

            anchors.right: parent.right
            tone: tile.tone
            text: (tile.node.state ?? "") + (tile.downloading ? ` ${tile.node.percent}%` : "")
        }
        UiText {
            id: version

            anchors.bottom: parent.bottom
            width: Math.min(implicitWidth, parent.width)
            height: 28
            text: Format.oneLine((tile.node.version || qsTr("unknown"))
                                 + (tile.changing ? " → " + tile.node.newVersion : ""))
            font.pixelSize: version.text.length > 20 ? Theme.caption : Theme.heading
        }
        ProgressLine {
            x: version.width + Theme.md
            anchors.verticalCenter: version.verticalCenter
            width: parent.width - x
            visible: tile.downloading
            done: tile.node.percent ?? 0
            all: 100
            tone: Tone.Busy
        }
        UiText {
            x: version.width + Theme.md
            anchors.verticalCenter: version.verticalCenter
            width: parent.width - x
            visible: !tile.downloading && tile.tone !== Tone.Good
            text: Format.oneLine(tile.node.reason ?? "")
            color: Theme.textMuted
            font.pixelSize: Theme.caption
            horizontalAlignment: Text.AlignRight
            wrapMode: Text.Wrap
            maximumLineCount: 2
        }
    }
}
