// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A node whose journal is part of the log. A click shows it alone, with Ctrl it comes or goes.
AbstractButton {
    id: chip

    required property var source // of JournalModel::sources
    readonly property string name: Format.oneLine(chip.source.name) || chip.source.id.slice(0, 8)
    readonly property bool away: chip.source.state === "away"
    readonly property color ink: chip.source.chosen ? Theme.sources[chip.source.colour]
                                                    : Theme.textMuted

    signal picked(bool more)

    implicitHeight: 24
    implicitWidth: content.implicitWidth + Theme.lg
    hoverEnabled: true
    checkable: false
    opacity: chip.source.chosen ? 1 : 0.7
    Accessible.role: Accessible.CheckBox
    Accessible.checkable: true
    Accessible.checked: chip.source.chosen
    Accessible.name: chip.away ? qsTr("%1, unreachable").arg(chip.name) : chip.name
    Accessible.onPressAction: chip.picked(false)
    Keys.onReturnPressed: event => chip.picked(event.modifiers & Qt.ControlModifier)
    Keys.onSpacePressed: chip.picked(true)

    contentItem: Item {
        implicitWidth: content.implicitWidth

        Row {
            id: content

            anchors.centerIn: parent
            spacing: 6

            Rectangle {
                anchors.verticalCenter: parent.verticalCenter
                width: 8
                height: 8
                radius: 2
                color: chip.source.chosen && !chip.away ? chip.ink : "transparent"
                border.color: chip.ink
                border.width: 1
            }
            UiText {
                text: chip.name
                width: Math.min(implicitWidth, 180)
                font.pixelSize: Theme.small
                color: chip.ink
                Accessible.ignored: true
            }
            UiText {
                visible: chip.away
                text: qsTr("unreachable")
                font.pixelSize: Theme.small
                color: Theme.warn
                Accessible.ignored: true
            }
        }
    }
    background: Rectangle {
        radius: 12
        color: chip.hovered ? Theme.hover : Theme.raised
        border.color: chip.source.chosen ? Theme.lineStrong : Theme.line

        FocusRing {
            shown: chip.visualFocus
            radius: 14
        }
    }
    MouseArea {
        anchors.fill: parent
        onClicked: mouse => chip.picked(mouse.modifiers & Qt.ControlModifier)
    }
}
