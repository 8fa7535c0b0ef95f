// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// One tab for each open script. A dot marks unsaved text.
ListView {
    id: tabs

    required property ScriptDocuments documents
    readonly property var entries: tabs.documents.tabs

    signal chosen(int index)
    signal closeWanted(int index)

    function showCurrent(): void {
        tabs.positionViewAtIndex(tabs.documents.current, ListView.Contain);
    }

    orientation: ListView.Horizontal
    clip: true
    boundsBehavior: Flickable.StopAtBounds
    model: tabs.entries.length
    Accessible.role: Accessible.PageTabList
    Accessible.name: qsTr("Open scripts")
    onEntriesChanged: Qt.callLater(tabs.showCurrent)

    delegate: AbstractButton {
        id: tab

        required property int index
        readonly property var entry: tabs.entries[tab.index] ?? ({"name": "", "path": ""})
        readonly property bool current: tab.index === tabs.documents.current

        width: Math.min(implicitWidth, 260)
        height: tabs.height
        leftPadding: Theme.md
        rightPadding: close.width + Theme.xs
        focusPolicy: Qt.TabFocus
        hoverEnabled: true
        Accessible.role: Accessible.PageTab
        Accessible.name: tab.entry.modified ? qsTr("%1, unsaved").arg(tab.entry.name)
                                            : tab.entry.name
        Accessible.selected: tab.current
        onClicked: tabs.chosen(tab.index)

        contentItem: UiText {
            text: (tab.entry.modified ? "• " : "") + tab.entry.name
            color: tab.current || tab.hovered ? Theme.text : Theme.textMuted
            font.weight: Font.Medium
            Accessible.ignored: true
        }
        background: Rectangle {
            color: tab.current ? Theme.sunken : "transparent"

            Rectangle {
                anchors.bottom: parent.bottom
                width: parent.width
                height: 2
                visible: tab.current
                color: Theme.accent
            }
        }

        UiButton {
            id: close

            anchors.right: parent.right
            anchors.verticalCenter: parent.verticalCenter
            ghost: true
            focusPolicy: Qt.NoFocus
            glyph: "close"
            hint: qsTr("Close %1").arg(tab.entry.name)
            onClicked: tabs.closeWanted(tab.index)
        }
    }
}
