// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The forwarded ports. Without any, it takes no space.
Column {
    id: list

    required property PortForwards forwards

    Repeater {
        model: list.forwards.rows

        Rectangle {
            id: row

            required property var modelData

            width: list.width
            height: Theme.controlHeight + Theme.sm
            color: Theme.surface

            Rectangle {
                width: parent.width
                height: 1
                color: Theme.line
            }
            StateMark {
                x: Theme.lg
                anchors.verticalCenter: parent.verticalCenter
                tone: row.modelData.tone
            }
            UiText {
                id: route

                x: Theme.lg + 20
                width: Math.min(implicitWidth, row.width / 2)
                height: parent.height
                text: row.modelData.text
                mono: true
            }
            UiText {
                anchors.left: route.right
                anchors.right: tools.left
                anchors.margins: Theme.md
                height: parent.height
                text: Format.oneLine(row.modelData.state)
                color: Theme.textMuted
            }
            Row {
                id: tools

                anchors.right: parent.right
                anchors.rightMargin: Theme.sm
                anchors.verticalCenter: parent.verticalCenter

                UiButton {
                    ghost: true
                    text: qsTr("Copy address")
                    onClicked: PlainText.copy(`127.0.0.1:${row.modelData.localPort}`)
                }
                UiButton {
                    ghost: true
                    text: qsTr("Stop forwarding")
                    onClicked: list.forwards.stop(row.modelData.localPort)
                }
            }
        }
    }
}
