// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// The menu bar. F10 or Alt and a letter opens a menu; its entries are read when it opens.
Rectangle {
    id: bar

    required property ActionCatalog catalog
    readonly property WorkspaceStack stack: bar.catalog.stack
    readonly property bool hasActions: bar.stack.online && bar.stack.workspace !== null
        && (bar.stack.workspace.commands.length > 0
            || bar.catalog.rowActionsOf(bar.stack.entry).length > 0)
    readonly property bool hasTools: bar.catalog.sets.some(
        set => set.menu === "tools" && set.all.length > 0)
    readonly property var names: ["file", "edit", "view", "go", "actions", "tools", "help"]
    readonly property var titles: [qsTr("File"), qsTr("Edit"), qsTr("View"), qsTr("Go"),
        qsTr("Actions"), qsTr("Tools"), qsTr("Help")]
    // The index of the open menu, or -1.
    property int current: -1

    signal paletteRequested

    function isOffered(index: int): bool {
        const name = bar.names[index];
        return name === "actions" ? bar.hasActions : name !== "tools" || bar.hasTools;
    }
    function entriesOf(name: string): var {
        if (name === "actions")
            return bar.catalog.ofWorkspace();
        const views = bar.catalog.stack.views.filter(view => name === "go" && !view.host);
        return bar.catalog.ofMenu(name).concat(bar.catalog.destinations(views));
    }
    function open(index: int, byKeyboard: bool): void {
        if (index === bar.current || !bar.isOffered(index))
            return;
        bar.current = index;
        popup.get().show(bar.titles[index], bar.entriesOf(bar.names[index]),
                         row.x + buttons.itemAt(index).x, byKeyboard);
    }
    function step(by: int): void {
        let index = bar.current;
        do
            index = (index + by + bar.names.length) % bar.names.length;
        while (!bar.isOffered(index))
        bar.open(index, true);
    }

    implicitHeight: Theme.menuBarHeight
    color: Theme.surface
    Accessible.role: Accessible.MenuBar
    Accessible.name: qsTr("Menu bar")

    Logo {
        x: 14
        anchors.verticalCenter: parent.verticalCenter
        scale: 0.85
    }
    Row {
        id: row

        x: 42

        Repeater {
            id: buttons

            model: bar.names.length

            // Not a button, because Qt 6.4 ignores the accessible role of one.
            MouseArea {
                id: button

                required property int index
                readonly property bool offered: bar.isOffered(button.index)

                objectName: bar.names[button.index] + "Menu"
                width: label.implicitWidth + Theme.lg
                height: bar.height - 1
                // The Actions menu keeps its place, so that the menus after it do not move.
                visible: offered || bar.names[button.index] === "actions"
                hoverEnabled: true
                Accessible.role: Accessible.MenuItem
                Accessible.name: label.text
                Accessible.onPressAction: bar.open(button.index, true)
                onClicked: bar.open(button.index, false)

                Rectangle {
                    anchors.fill: parent
                    anchors.topMargin: 3
                    anchors.bottomMargin: 2
                    radius: Theme.radiusSmall
                    visible: bar.current === button.index
                             || (bar.current < 0 && button.offered && button.containsMouse)
                    color: Theme.selectedIdle
                }
                UiText {
                    id: label

                    x: Theme.sm
                    height: parent.height
                    text: bar.titles[button.index]
                    color: button.offered ? Theme.text : Theme.textMuted
                    opacity: button.offered ? 1 : 0.6
                    font.pixelSize: Theme.small
                    Accessible.ignored: true
                }
                Shortcut {
                    sequence: "Alt+" + bar.names[button.index][0]
                    enabled: bar.visible && button.offered
                    onActivated: bar.open(button.index, true)
                }
            }
        }
    }
    AbstractButton {
        id: search

        objectName: "paletteButton"
        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        y: 3
        width: 208
        height: bar.height - 7
        focusPolicy: Qt.NoFocus
        hoverEnabled: true
        text: qsTr("Search or run")
        Accessible.name: qsTr("Command palette")
        onClicked: bar.paletteRequested()

        background: Rectangle {
            radius: Theme.radiusSmall
            color: search.hovered ? Theme.hover : Theme.sunken
            border.color: Theme.line
        }
        contentItem: Item {
            Icon {
                x: 6
                anchors.verticalCenter: parent.verticalCenter
                name: "search"
                size: 12
            }
            NoteText {
                x: Theme.xl
                height: parent.height
                text: search.text
                Accessible.ignored: true
            }
            UiText {
                x: parent.width - width - Theme.sm
                height: parent.height
                text: "Ctrl+K"
                color: Theme.textMuted
                font.pixelSize: Theme.caption
                Accessible.ignored: true
            }
        }
    }
    Divider {
        anchors.bottom: parent.bottom
    }
    Shortcut {
        sequence: "F10"
        enabled: bar.visible
        onActivated: bar.open(0, true)
    }
    OnDemand {
        id: popup

        sourceComponent: ActionMenu {
            id: menu

            parent: bar
            y: bar.height
            onClosed: bar.current = -1
            onStepped: by => bar.step(by)

            // The menu is modal, so it tracks the pointer over the titles itself.
            MouseArea {
                x: row.x - menu.x - menu.leftPadding
                y: -bar.height - menu.topPadding
                width: row.width
                height: row.height
                hoverEnabled: true
                onPositionChanged: mouse => {
                    const button = row.childAt(mouse.x, mouse.y);
                    if (button)
                        bar.open(button.index, false);
                }
                onClicked: menu.close()
            }
        }
    }
}
