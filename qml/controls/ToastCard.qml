// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One card of Toasts: a single line, or its whole text when it is expanded.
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
    // Only its edge shows, below a newer card.
    property bool covered: false
    property bool expanded: false
    readonly property int lineHeight: Theme.menuBarHeight - Theme.xs

    signal activated
    signal dismissed

    implicitHeight: card.expanded ? Math.max(card.lineHeight, lines.height + lines.y * 2)
                                  : card.lineHeight
    radius: Theme.radius
    color: card.tone === Tone.Neutral ? Theme.raised : Theme.toneGround(card.tone)
    border.color: card.tone === Tone.Bad || card.tone === Tone.Warn ? Theme.toneFill(card.tone)
                                                                    : Theme.lineStrong
    Accessible.role: Accessible.AlertMessage
    Accessible.name: card.title + (card.text ? ": " + card.text : "")

    TextMetrics {
        id: measure

        font: heading.font
        text: card.title
    }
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
        visible: !card.covered
        tone: card.tone
    }
    Grid {
        id: lines

        x: Theme.md + 20
        y: Theme.xs
        width: buttons.x - x - Theme.xs
        visible: !card.covered
        columns: card.expanded ? 1 : 2
        verticalItemAlignment: Grid.AlignVCenter
        rowSpacing: 2
        columnSpacing: Theme.sm

        UiText {
            id: heading

            width: card.expanded ? lines.width : Math.min(lines.width, measure.advanceWidth + 2)
            text: card.title
            font.weight: Font.Medium
            wrapMode: card.expanded ? Text.Wrap : Text.NoWrap
            maximumLineCount: card.expanded ? 4 : 1
            Accessible.ignored: true
        }
        NoteText {
            width: card.expanded ? lines.width : lines.width - heading.width - Theme.sm
            visible: card.text !== "" && width > 0
            text: card.text
            wrapMode: card.expanded ? Text.Wrap : Text.NoWrap
            maximumLineCount: card.expanded ? 10 : 1
            Accessible.ignored: true
        }
    }
    Row {
        id: buttons

        anchors.right: parent.right
        anchors.rightMargin: 2
        y: 2
        visible: !card.covered
        spacing: 2

        UiButton {
            objectName: "toastAction"
            height: card.lineHeight - Theme.xs
            visible: text !== ""
            enabled: card.actionEnabled
            text: card.actionText
            onClicked: card.activated()
        }
        UiButton {
            objectName: "toastClose"
            height: card.lineHeight - Theme.xs
            ghost: true
            glyph: "close"
            Accessible.name: qsTr("Dismiss")
            onClicked: card.dismissed()
        }
    }
}
