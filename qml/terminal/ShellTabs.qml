// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models
import Quarterdeck.Terminal

// The shells that are open, and which one is shown.
ListView {
    id: tabs

    required property ShellList shells

    implicitHeight: 36
    height: visible ? implicitHeight : 0
    orientation: ListView.Horizontal
    clip: true
    boundsBehavior: Flickable.StopAtBounds
    model: tabs.shells.tabs.length
    currentIndex: tabs.shells.currentTab
    highlightMoveDuration: 0
    Accessible.role: Accessible.PageTabList
    Accessible.name: qsTr("Shells")

    delegate: AbstractButton {
        id: tab

        required property int index
        readonly property var shell: tabs.shells.tabs[tab.index] ?? ({})
        readonly property bool current: tab.index === tabs.shells.currentTab

        width: Math.min(260, Math.max(120, words.implicitWidth + 66))
        height: tabs.height
        hoverEnabled: true
        focusPolicy: Qt.NoFocus
        text: tab.shell.title ?? ""
        Accessible.role: Accessible.PageTab
        Accessible.name: tab.text + ", " + tab.shell.place
        Accessible.selected: tab.current
        onClicked: tabs.shells.currentTab = tab.index

        contentItem: Item {
            StateMark {
                x: Theme.md
                anchors.verticalCenter: parent.verticalCenter
                tone: tab.shell.ended ? Tone.Neutral : Tone.Good
            }
            UiText {
                id: words

                x: 30
                width: parent.width - x - closer.width
                height: parent.height
                text: Format.oneLine(tab.text)
                maximumLineCount: 1
                color: tab.current || tab.hovered ? Theme.text : Theme.textMuted
                Accessible.ignored: true
            }
            UiButton {
                id: closer

                anchors.right: parent.right
                anchors.verticalCenter: parent.verticalCenter
                focusPolicy: Qt.NoFocus
                ghost: true
                glyph: "close"
                hint: qsTr("Close shell (Ctrl+Shift+W)")
                onClicked: tabs.shells.close(tab.index)
            }
        }
        background: Rectangle {
            color: tab.current ? Theme.sunken : Theme.surface

            Rectangle {
                width: parent.width
                height: 2
                visible: tab.current
                color: Theme.accent
            }
        }
    }
}
