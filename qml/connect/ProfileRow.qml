// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A cluster that can be opened.
Rectangle {
    id: row

    required property var modelData
    // The session in which it is open, or null.
    property ConsoleSession session
    property bool current: false

    signal opened(string name)
    signal forgotten(string name)

    function open(): void {
        row.opened(row.modelData.name);
    }

    height: 54
    radius: Theme.radius
    color: row.current ? Theme.selected : pointer.hovered ? Theme.hover : Theme.sunken
    border.color: row.current ? Theme.focus : Theme.line
    Accessible.role: Accessible.ListItem
    Accessible.name: row.modelData.name + ", " + row.modelData.address
    Accessible.onPressAction: row.open()

    HoverHandler {
        id: pointer
    }
    TapHandler {
        onTapped: row.open()
    }
    Icon {
        x: Theme.lg
        anchors.verticalCenter: parent.verticalCenter
        name: "nodes"
        color: row.session ? Theme.clusterColor(row.session.colorIndex) : Theme.textMuted
    }
    Column {
        x: 44
        width: parent.width - x - (row.session ? 110 : 50)
        anchors.verticalCenter: parent.verticalCenter
        spacing: 2

        UiText {
            width: parent.width
            text: row.modelData.name
            font.weight: Font.DemiBold
            Accessible.ignored: true
        }
        NoteText {
            readonly property string cluster: row.modelData.clusterName
            readonly property string route: {
                const profile = row.modelData;
                return profile.via ? qsTr("%1 via %2").arg(profile.address).arg(profile.via)
                                   : profile.address;
            }

            width: parent.width
            text: (cluster !== row.modelData.name ? cluster + "  ·  " : "") + route
            Accessible.ignored: true
        }
    }
    StatePill {
        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        visible: row.session !== null
        tone: Tone.Busy
        text: qsTr("Open")
    }
    UiButton {
        anchors.right: parent.right
        anchors.rightMargin: Theme.sm
        anchors.verticalCenter: parent.verticalCenter
        visible: row.session === null
        ghost: true
        glyph: "trash"
        hint: qsTr("Remove %1").arg(row.modelData.name)
        onClicked: row.forgotten(row.modelData.name)
    }
}
