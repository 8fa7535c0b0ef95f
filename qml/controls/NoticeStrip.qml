// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Warnings or notes across the width of a view. Without lines, it takes no space.
Rectangle {
    id: strip

    property var lines: []
    property int tone: Tone.Warn
    readonly property string text: Array.from(strip.lines).filter(line => line !== "").join("\n")

    height: strip.text === "" ? 0 : words.height + Theme.sm * 2
    visible: strip.text !== ""
    color: Theme.toneGround(strip.tone)

    StateMark {
        x: Theme.lg
        y: Theme.md
        tone: strip.tone
    }
    UiText {
        id: words

        x: Theme.lg + 20
        y: Theme.sm
        width: parent.width - x - Theme.lg
        text: strip.text
        wrapMode: Text.Wrap
        maximumLineCount: 5
    }
}
