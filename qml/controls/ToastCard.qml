// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One card of Toasts: a title and a few lines of text, or more when it is expanded.
Rectangle {
    id: card

    property int tone
    property string title
    property string text
    // The label of the card's button. Optional.
    property string actionText
    property bool actionEnabled: true
    // A click anywhere on the card acts like its button.
    property bool clickable: false
    property bool expanded: false
    readonly property int lineHeight: 36

    signal activated
    signal dismissed

    implicitHeight: Math.max(card.lineHeight, lines.height + lines.y * 2)
    radius: Theme.radius
    color: card.tone === Tone.Neutral ? Theme.raised : Theme.toneGround(card.tone)
    border.color: card.tone === Tone.Bad || card.tone === Tone.Warn ? Theme.toneFill(card.tone)
                                                                    : Theme.lineStrong
    Accessible.role: Accessible.AlertMessage
    Accessible.name: card.title + (card.text ? ": " + card.text : "")

    MouseArea {
        anchors.fill: parent
        cursorShape: card.clickable ? Qt.PointingHandCursor : Qt.ArrowCursor
        onClicked: {
            if (card.clickable)
                card.activated();
        }
    }
    StateMark {
        x: Theme.md
        y: (card.lineHeight - height) / 2
        tone: card.tone
    }
    Column {
        id: lines

        x: Theme.md + 20
        y: 10
        width: buttons.x - x - Theme.xs
        spacing: 2

        UiText {
            width: lines.width
            text: card.title
            font.weight: Font.Medium
            wrapMode: Text.Wrap
            maximumLineCount: card.expanded ? 4 : 2
            Accessible.ignored: true
        }
        NoteText {
            width: lines.width
            visible: card.text !== ""
            text: card.text
            wrapMode: Text.Wrap
            maximumLineCount: card.expanded ? 12 : 3
            Accessible.ignored: true
        }
    }
    Row {
        id: buttons

        anchors.right: parent.right
        anchors.rightMargin: 6
        y: 6
        spacing: 2

        UiButton {
            objectName: "toastAction"
            height: card.lineHeight - Theme.md
            visible: text !== ""
            enabled: card.actionEnabled
            text: card.actionText
            onClicked: card.activated()
        }
        UiButton {
            objectName: "toastClose"
            height: card.lineHeight - Theme.md
            ghost: true
            glyph: "close"
            Accessible.name: qsTr("Dismiss")
            onClicked: card.dismissed()
        }
    }
}
