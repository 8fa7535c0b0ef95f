// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// The pane beside a table: the name of the thing, its state, and what its view puts below.
FocusScope {
    id: pane

    required property string title
    property string subtitle
    property string stateText
    property int tone: 0
    // "last known 12 s ago" if the state is stale.
    property string ageText
    property string closeHint: qsTr("Close details (Esc)")
    readonly property real headHeight: head.height

    signal closed

    Accessible.role: Accessible.Pane
    Accessible.name: qsTr("Details of %1").arg(pane.title)

    Rectangle {
        anchors.fill: parent
        color: Theme.surface
    }
    Item {
        id: head

        width: parent.width
        height: Math.max(Theme.barHeight, words.implicitHeight + Theme.md * 2)

        Column {
            id: words

            x: Theme.lg
            width: parent.width - x - tools.width - Theme.lg
            anchors.verticalCenter: parent.verticalCenter
            spacing: 3

            UiText {
                width: parent.width
                text: pane.title
                font.pixelSize: Theme.heading
                font.weight: Font.DemiBold
                wrapMode: Text.WrapAnywhere
                maximumLineCount: 3
                Accessible.role: Accessible.Heading
            }
            MutedParagraph {
                visible: text !== ""
                text: pane.subtitle
                font.pixelSize: Theme.small
                maximumLineCount: 2
            }
            UiText {
                width: parent.width
                visible: pane.ageText !== ""
                text: qsTr("State %1").arg(pane.ageText)
                color: Theme.warn
                font.pixelSize: Theme.small
            }
        }
        Row {
            id: tools

            anchors.right: parent.right
            anchors.rightMargin: Theme.sm
            y: 9
            spacing: 2

            StatePill {
                anchors.verticalCenter: parent.verticalCenter
                visible: pane.stateText !== ""
                tone: pane.tone
                text: pane.stateText
            }
            UiButton {
                objectName: "copyTitle"
                ghost: true
                glyph: "copy"
                hint: qsTr("Copy name")
                onClicked: PlainText.copy(pane.title)
            }
            UiButton {
                objectName: "closeDetails"
                ghost: true
                glyph: "close"
                hint: pane.closeHint
                onClicked: pane.closed()
            }
        }
    }
}
