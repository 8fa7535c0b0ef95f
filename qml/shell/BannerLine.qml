// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One cluster-wide problem in the banner.
Rectangle {
    id: line

    required property string headline
    required property string detail

    height: 36
    color: Theme.toneGround(Tone.Bad)
    Accessible.role: Accessible.AlertMessage
    Accessible.name: line.headline + ": " + line.detail

    StateMark {
        id: mark

        x: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        tone: Tone.Bad
    }
    UiText {
        id: title

        anchors.left: mark.right
        anchors.leftMargin: Theme.sm
        anchors.verticalCenter: parent.verticalCenter
        text: line.headline
        color: Theme.bad
        font.weight: Font.DemiBold
        Accessible.ignored: true
    }
    UiText {
        anchors.left: title.right
        anchors.leftMargin: Theme.md
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        text: Format.oneLine(line.detail)
        Accessible.ignored: true
    }
}
