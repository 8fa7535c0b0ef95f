// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// Why a unit is here: the way from what the node starts for to it, each step leads to its unit.
Rectangle {
    id: row

    required property UnitPictures pictures
    readonly property var why: row.pictures.why

    signal unitWanted(string name)

    implicitHeight: 40
    color: Theme.surface
    Accessible.role: Accessible.List
    Accessible.name: qsTr("Pulled in by")

    Divider {}
    UiText {
        id: title

        x: Theme.lg
        height: parent.height
        text: qsTr("Pulled in by")
        font.pixelSize: Theme.small
        font.weight: Font.DemiBold
    }
    NoteText {
        anchors.left: title.right
        anchors.leftMargin: Theme.lg
        anchors.right: parent.right
        anchors.rightMargin: Theme.lg
        height: parent.height
        visible: row.why.length === 0
        maximumLineCount: 1
        text: {
            if (row.pictures.root === row.pictures.goal)
                return qsTr("This is the default target");
            return qsTr("No boot target: it was started manually or by an event");
        }
    }
    ListView {
        anchors.left: title.right
        anchors.leftMargin: Theme.lg
        anchors.right: parent.right
        height: parent.height
        orientation: ListView.Horizontal
        clip: true
        model: row.why
        boundsBehavior: Flickable.StopAtBounds

        ScrollBar.horizontal: UiScrollBar {}

        delegate: Row {
            id: step

            required property int index
            required property var modelData
            readonly property bool isLast: step.index === row.why.length - 1

            height: row.height
            spacing: Theme.sm
            rightPadding: Theme.sm
            Accessible.role: Accessible.ListItem
            Accessible.name: step.modelData.from + " " + step.modelData.kind.toLowerCase() + " "
                             + step.modelData.to

            UnitChip {
                anchors.verticalCenter: parent.verticalCenter
                name: step.modelData.from
                tone: step.modelData.tone
                onClicked: row.unitWanted(step.modelData.from)
            }
            NoteText {
                height: parent.height
                text: step.modelData.kind.toLowerCase() + " →"
                Accessible.ignored: true
            }
            UiText {
                width: Math.min(implicitWidth, 320)
                height: parent.height
                visible: step.isLast
                text: Format.oneLine(step.modelData.to)
                maximumLineCount: 1
                font.weight: Font.DemiBold
                font.pixelSize: Theme.small
                Accessible.ignored: true
            }
        }
    }
}
