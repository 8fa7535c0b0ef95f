// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// Whose units are shown: the cluster's, or those of one node's own engine.
UiButton {
    id: picker

    required property NodeEngine engine
    readonly property bool ofNode: picker.engine.nodeId !== ""
    readonly property var entries: [
        {
            "id": "",
            "name": qsTr("Cluster"),
            "tone": -1
        },
        ...picker.engine.choices
    ]

    function choose(id: string): void {
        picker.engine.nodeId = id;
        menu.close();
    }
    function open(): void {
        menu.open();
    }

    glyph: picker.ofNode ? "nodes" : "units"
    text: {
        const name = picker.ofNode ? qsTr("Node %1").arg(Format.oneLine(picker.engine.nodeName))
                                   : qsTr("Cluster");
        return name.length > 28 ? name.slice(0, 27) + "…" : name;
    }
    hint: qsTr("Switch between the cluster and a node (C)")
    Accessible.role: Accessible.ButtonMenu
    Accessible.name: qsTr("Units of: %1").arg(picker.text)
    onClicked: menu.opened ? menu.close() : menu.open()

    Popup {
        id: menu

        x: picker.width - width
        y: picker.height + Theme.xs
        width: 260
        padding: Theme.xs
        focus: true
        background: Rectangle {
            radius: Theme.radius
            color: Theme.raised
            border.color: Theme.lineStrong
        }
        onOpened: {
            list.currentIndex = Math.max(0, picker.entries.findIndex(one => one.id
                                                                         === picker.engine.nodeId));
            list.forceActiveFocus();
        }

        contentItem: ListView {
            id: list

            implicitHeight: Math.min(12, count) * 30
            clip: true
            model: picker.entries
            focus: true
            keyNavigationEnabled: true
            Accessible.role: Accessible.PopupMenu
            Accessible.name: qsTr("Units of")
            Keys.onReturnPressed: picker.choose(picker.entries[list.currentIndex].id)

            ScrollBar.vertical: UiScrollBar {}

            delegate: ItemDelegate {
                id: item

                required property int index
                required property var modelData
                readonly property bool isCluster: item.modelData.id === ""

                width: list.width
                height: 30
                text: item.modelData.name
                Accessible.role: Accessible.MenuItem
                Accessible.name: item.text
                onClicked: picker.choose(item.modelData.id)

                contentItem: Item {
                    Icon {
                        visible: item.isCluster
                        anchors.verticalCenter: parent.verticalCenter
                        name: "units"
                    }
                    StateMark {
                        visible: !item.isCluster
                        x: 3
                        anchors.verticalCenter: parent.verticalCenter
                        tone: Math.max(0, item.modelData.tone)
                    }
                    UiText {
                        x: 24
                        width: parent.width - x
                        height: parent.height
                        text: Format.oneLine(item.text)
                        maximumLineCount: 1
                        font.weight: item.modelData.id === picker.engine.nodeId ? Font.DemiBold
                                                                                : Font.Normal
                        Accessible.ignored: true
                    }
                }
                background: Rectangle {
                    radius: Theme.radiusSmall
                    color: {
                        if (item.ListView.isCurrentItem && list.activeFocus)
                            return Theme.selected;
                        return item.hovered ? Theme.hover : "transparent";
                    }
                }
            }
        }
    }
}
