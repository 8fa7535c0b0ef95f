// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The settings of one open cluster.
UiMenu {
    id: menu

    required property ConsoleSession session

    UiMenuItem {
        objectName: "readOnlyItem"
        text: menu.session.readOnly ? qsTr("Turn off read-only mode")
                                    : qsTr("Turn on read-only mode")
        glyph: menu.session.readOnly ? "unlock" : "lock"
        enabled: !menu.session.readOnlyLocked
        onTriggered: menu.session.readOnly = !menu.session.readOnly
    }
    UiMenu {
        id: colors

        title: qsTr("Color")

        Repeater {
            model: Theme.clusterColorNames

            UiMenuItem {
                id: choice

                required property int index
                required property string modelData

                text: choice.modelData
                checked: menu.session.colorIndex === choice.index
                onTriggered: menu.session.colorIndex = choice.index

                Rectangle {
                    anchors.right: parent.right
                    anchors.rightMargin: Theme.sm
                    anchors.verticalCenter: parent.verticalCenter
                    width: Theme.xl
                    height: Theme.md
                    radius: Theme.radiusSmall
                    color: Theme.clusterColor(choice.index)
                }
            }
        }
    }
    UiMenuSeparator {}
    UiMenuItem {
        text: menu.session.recorded ? qsTr("Close recording") : qsTr("Disconnect")
        glyph: "exit"
        onTriggered: Clusters.close(menu.session)
    }
}
