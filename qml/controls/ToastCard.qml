// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One card of Toasts.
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

    signal activated
    signal dismissed

    implicitHeight: Math.max(40, lines.implicitHeight + Theme.sm * 2)
    radius: Theme.radius
    color: Theme.raised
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
        y: lines.y + 3
        visible: !card.covered
        tone: card.tone
    }
    Column {
        id: lines

        x: Theme.md + 20
        anchors.verticalCenter: parent.verticalCenter
        width: buttons.x - x - Theme.xs
        visible: !card.covered
        spacing: 2

        UiText {
            width: parent.width
            text: card.title
            font.weight: Font.Medium
            wrapMode: Text.Wrap
            maximumLineCount: card.expanded ? 4 : card.text ? 1 : 2
            Accessible.ignored: true
        }
        UiText {
            width: parent.width
            visible: card.text !== ""
            text: card.text
            color: Theme.textMuted
            font.pixelSize: Theme.small
            wrapMode: Text.Wrap
            maximumLineCount: card.expanded ? 10 : 2
            Accessible.ignored: true
        }
    }
    Row {
        id: buttons

        anchors.right: parent.right
        anchors.rightMargin: 5
        y: 5
        visible: !card.covered
        spacing: 2

        UiButton {
            objectName: "toastAction"
            visible: text !== ""
            enabled: card.actionEnabled
            text: card.actionText
            onClicked: card.activated()
        }
        UiButton {
            objectName: "toastClose"
            ghost: true
            glyph: "close"
            Accessible.name: qsTr("Dismiss")
            onClicked: card.dismissed()
        }
    }
}
