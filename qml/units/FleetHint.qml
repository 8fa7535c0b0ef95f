// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Said of a unit that is being made on one node, and that the cluster could run wherever there is
// room. It is in nobody's way.
Item {
    id: hint

    required property UnitDraft draft
    required property string nodeName

    signal accepted

    height: visible ? 38 : 0
    visible: hint.draft.fitsCluster

    Icon {
        id: icon

        x: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        name: "info"
    }
    NoteText {
        anchors.left: icon.right
        anchors.leftMargin: Theme.sm
        anchors.right: act.left
        anchors.rightMargin: Theme.md
        height: parent.height
        text: qsTr("This unit runs only on %1 and does not fail over.").arg(
                  Format.oneLine(hint.nodeName))
        maximumLineCount: 1
    }
    UiButton {
        id: act

        objectName: "draftToCluster"
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        implicitHeight: 26
        glyph: "fleet"
        text: qsTr("Convert to cluster unit")
        hint: qsTr("Keeps your text and saves nothing yet")
        onClicked: hint.accepted()
    }
}
