// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The left edge: where one can go, and how many of what need a look.
Rectangle {
    id: rail

    required property ConsoleSession session
    required property var workspaces
    required property string current

    signal chosen(string name)

    color: Theme.surface

    Row {
        x: Theme.lg
        height: Theme.barHeight
        spacing: Theme.sm

        Logo {
            anchors.verticalCenter: parent.verticalCenter
        }
        UiText {
            anchors.verticalCenter: parent.verticalCenter
            text: "Quarterdeck"
            font.weight: Font.DemiBold
        }
    }
    DetailBody {
        id: list

        anchors.fill: parent
        anchors.topMargin: Theme.barHeight + Theme.sm
        least: entries.height + Theme.sm

        Column {
            id: entries

            width: rail.width
            spacing: 2

            Repeater {
                model: rail.workspaces

                NavItem {
                    required property Workspace modelData

                    x: Theme.sm
                    width: rail.width - Theme.sm * 2
                    text: modelData.title
                    glyph: modelData.glyph
                    keys: modelData.shortcutLabel
                    alerts: modelData.alerts
                    chosen: rail.current === modelData.name
                    onClicked: rail.chosen(modelData.name)
                }
            }
        }
    }
    Column {
        x: Theme.lg
        width: parent.width - Theme.lg * 2
        anchors.bottom: parent.bottom
        anchors.bottomMargin: Theme.lg
        visible: y >= list.y + list.least // the workspaces come first in a low window
        spacing: 6

        RailHint {
            keys: "Ctrl K"
            text: "Commands"
        }
        RailHint {
            keys: "/"
            text: "Filter"
        }
        RailHint {
            keys: "?"
            text: "Keys of this view"
        }
    }
    Rectangle {
        anchors.right: parent.right
        width: 1
        height: parent.height
        color: Theme.line
    }
}
