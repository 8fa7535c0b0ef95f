// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// The settings of one open cluster.
UiMenu {
    id: root

    required property ConsoleSession session
    readonly property var mainWindow: root.parent?.Window.window

    UiMenuItem {
        objectName: "readOnlyItem"
        text: root.session.readOnly ? qsTr("Turn off read-only mode")
                                    : qsTr("Turn on read-only mode")
        glyph: root.session.readOnly ? "unlock" : "lock"
        enabled: !root.session.readOnlyLocked
        onTriggered: root.session.readOnly = !root.session.readOnly
    }
    UiMenu {
        title: qsTr("Color")

        Repeater {
            model: Theme.clusterColorNames

            UiMenuItem {
                id: choice

                required property int index
                required property string modelData

                text: choice.modelData
                checked: root.session.colorIndex === choice.index
                onTriggered: root.session.colorIndex = choice.index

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
        text: root.session.recorded ? qsTr("Close recording") : qsTr("Disconnect")
        glyph: "exit"
        onTriggered: root.mainWindow.closeCluster(root.session)
    }
}
