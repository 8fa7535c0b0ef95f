// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Line numbers; a line with a mark has its shape instead of a bare number.
Item {
    id: gutter

    required property var markOfLine // line number: {severity, message}
    required property real lineHeight
    required property int lineCount
    required property real topPadding
    required property int currentLine
    // Only the lines in this range get an item.
    required property real viewTop
    required property real viewHeight
    readonly property real step: Math.max(1, gutter.lineHeight)
    readonly property int firstLine: Math.max(0, Math.floor(gutter.viewTop / gutter.step) - 1)

    width: 58

    Rectangle {
        anchors.fill: parent
        anchors.rightMargin: Theme.xs
        color: Theme.surface
    }
    Repeater {
        model: Math.min(gutter.lineCount,
                        Math.ceil(Math.max(0, gutter.viewHeight) / gutter.step) + 3)

        Item {
            id: line

            required property int index
            readonly property int number: gutter.firstLine + line.index + 1
            readonly property var mark: gutter.markOfLine[line.number] ?? null

            visible: line.number <= gutter.lineCount
            y: gutter.topPadding + (line.number - 1) * gutter.lineHeight
            width: gutter.width
            height: gutter.lineHeight

            StateMark {
                visible: line.mark !== null
                x: Theme.sm
                anchors.verticalCenter: parent.verticalCenter
                tone: line.mark && line.mark.severity === "Error" ? Tone.Bad : Tone.Warn
            }
            UiText {
                anchors.right: parent.right
                anchors.rightMargin: Theme.md
                height: parent.height
                text: line.number
                mono: true
                color: line.number === gutter.currentLine ? Theme.text : Theme.textMuted
                Accessible.ignored: line.mark === null
                Accessible.name: line.mark ? qsTr("Line %1: %2").arg(text).arg(line.mark.message)
                                           : text
            }
        }
    }
}
