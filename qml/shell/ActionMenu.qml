// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Window
import Quarterdeck

// A menu of ActionCatalog entries. It scrolls in a low window.
Popup {
    id: menu

    property string title
    property var entries: []
    property int current: -1

    // The left or right arrow was pressed.
    signal stepped(int by)

    function show(title: string, entries: var, x: real, byKeyboard: bool): void {
        menu.title = title;
        menu.entries = entries;
        menu.x = x;
        menu.current = -1;
        body.contentY = 0;
        menu.open();
        if (byKeyboard)
            menu.move(1, "");
    }
    // Goes to the next enabled entry that starts with `prefix`.
    function move(by: int, prefix: string): void {
        const count = menu.entries.length;
        const from = menu.current < 0 && by < 0 ? 0 : menu.current;
        for (let i = 1; i <= count; ++i) {
            const index = (from + by * i + count) % count;
            const entry = menu.entries[index];
            if (entry.enabled && entry.text.toLowerCase().startsWith(prefix)) {
                menu.current = index;
                body.show(rows.itemAt(index));
                return;
            }
        }
    }
    function run(index: int): void {
        const entry = menu.entries[index];
        if (!entry?.enabled)
            return;
        menu.close();
        entry.run();
    }

    width: 320
    height: Math.min(column.height + Theme.xs * 2,
                     (menu.parent?.Window.height ?? 0) - menu.y - Theme.sm)
    padding: Theme.xs
    modal: true
    dim: false
    focus: true
    background: Rectangle {
        color: Theme.raised
        border.color: Theme.lineStrong
        radius: Theme.radius
    }

    DetailBody {
        id: body

        objectName: "actionMenu"
        anchors.fill: parent
        least: column.height
        focus: true
        Accessible.role: Accessible.PopupMenu
        Accessible.name: menu.title
        Keys.onUpPressed: menu.move(-1, "")
        Keys.onDownPressed: menu.move(1, "")
        Keys.onLeftPressed: menu.stepped(-1)
        Keys.onRightPressed: menu.stepped(1)
        Keys.onReturnPressed: menu.run(menu.current)
        Keys.onEnterPressed: menu.run(menu.current)
        Keys.onSpacePressed: menu.run(menu.current)
        Keys.onPressed: event => {
            if (event.text > " ")
                menu.move(1, event.text.toLowerCase());
        }

        Column {
            id: column

            width: body.width

            Repeater {
                id: rows

                model: menu.entries.length

                Column {
                    id: row

                    required property int index
                    readonly property var entry: menu.entries[row.index] ?? ({})
                    readonly property bool first: menu.entries[row.index - 1]?.group
                                                  !== row.entry.group

                    UiMenuSeparator {
                        width: column.width
                        visible: row.first && row.index > 0
                    }
                    UiText {
                        x: 30
                        height: 22
                        visible: row.first && text !== ""
                        text: row.entry.section ?? ""
                        color: Theme.textMuted
                        font.pixelSize: Theme.caption
                        font.weight: Font.DemiBold
                    }
                    UiMenuItem {
                        width: column.width
                        height: Theme.controlHeight - Theme.xs
                        focusPolicy: Qt.NoFocus
                        hoverEnabled: true
                        text: Format.oneLine(row.entry.text ?? "")
                        glyph: row.entry.checked ? "check" : row.entry.glyph ?? ""
                        keys: row.entry.shortcut ?? ""
                        danger: row.entry.danger === true
                        enabled: row.entry.enabled === true
                        highlighted: menu.current === row.index
                        Accessible.name: text
                        Accessible.selected: highlighted
                        Accessible.checked: row.entry.checked === true
                        onHoveredChanged: {
                            if (hovered)
                                menu.current = row.index;
                        }
                        onClicked: menu.run(row.index)
                    }
                }
            }
        }
    }
}
