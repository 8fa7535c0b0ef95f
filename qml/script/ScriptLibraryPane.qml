// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The user's scripts and the examples.
Rectangle {
    id: pane

    required property ScriptConsole script
    required property ExtensionStatus status
    readonly property var all: pane.script.library.entries
    readonly property var entries: pane.all.filter(entry => {
        return entry.name.toLowerCase().includes(filter.text.toLowerCase());
    })
    readonly property alias filter: filter

    signal chosen(string key)

    color: Theme.surface

    SearchField {
        id: filter

        x: Theme.sm
        y: Theme.sm
        width: parent.width - Theme.lg
        label: qsTr("Filter scripts")
        placeholderText: label
        onDismissed: list.forceActiveFocus()
    }
    UiList {
        id: list

        objectName: "scriptLibrary"
        anchors.top: filter.bottom
        anchors.bottom: note.top
        width: parent.width
        activeFocusOnTab: true
        model: pane.entries
        Accessible.name: qsTr("Script library")
        Keys.onReturnPressed: {
            if (list.currentIndex >= 0)
                pane.chosen(pane.entries[list.currentIndex].key);
        }

        delegate: Column {
            id: row

            required property int index
            required property var modelData
            readonly property var extension: pane.status.find(row.modelData.key)

            UiText {
                visible: pane.entries[row.index - 1]?.example !== row.modelData.example
                height: 32
                topPadding: Theme.sm
                leftPadding: Theme.lg
                text: row.modelData.example ? qsTr("Examples") : qsTr("My scripts")
                color: Theme.textMuted
                font.pixelSize: Theme.caption
                font.weight: Font.DemiBold
                Accessible.role: Accessible.Heading
            }
            AbstractButton {
                id: button

                objectName: "library:" + row.modelData.key
                x: Theme.sm
                width: list.width - Theme.lg
                height: 28
                focusPolicy: Qt.NoFocus
                hoverEnabled: true
                text: row.modelData.name
                Accessible.role: Accessible.Button
                Accessible.name: row.modelData.key
                onClicked: pane.chosen(row.modelData.key)

                contentItem: UiText {
                    leftPadding: Theme.sm + Theme.iconSize + Theme.sm
                    rightPadding: Theme.xl
                    text: button.text
                    Accessible.ignored: true
                }
                background: Rectangle {
                    radius: Theme.radiusSmall
                    color: row.modelData.key === pane.script.documents.key
                           ? Theme.selected : button.hovered ? Theme.hover : "transparent"

                    FocusRing {
                        shown: list.activeFocus && row.ListView.isCurrentItem
                    }
                }

                Icon {
                    x: Theme.sm
                    anchors.verticalCenter: parent.verticalCenter
                    name: row.modelData.extension ? "plug" : "file"
                }
                StateMark {
                    anchors.right: parent.right
                    anchors.rightMargin: Theme.sm
                    anchors.verticalCenter: parent.verticalCenter
                    visible: row.extension !== null
                    tone: row.extension ? pane.status.toneOf(row.extension) : Tone.Neutral
                }
                UiToolTip {
                    visible: button.hovered && text !== ""
                    text: row.modelData.summary
                }
            }
        }
    }
    MutedParagraph {
        id: note

        anchors.bottom: parent.bottom
        height: text === "" ? 0 : implicitHeight
        padding: Theme.lg
        text: {
            if (pane.script.library.omitted > 0)
                return qsTr("Scripts not listed: %1").arg(pane.script.library.omitted);
            if (pane.entries.length === 0)
                return qsTr("No script matches the filter.");
            return pane.all.some(entry => !entry.example)
                 ? "" : qsTr("Scripts that you save to the library appear here.");
        }
        font.pixelSize: Theme.small
    }
}
