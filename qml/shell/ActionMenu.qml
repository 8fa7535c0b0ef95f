// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Window
import Quarterdeck

// A menu of ActionCatalog entries. It scrolls in a low window.
Popup {
    id: popup

    property string title
    property var entries: []
    property int current: -1

    // The left or right arrow was pressed.
    signal stepped(int by)

    function show(title: string, entries: var, x: real, byKeyboard: bool): void {
        popup.title = title;
        popup.entries = entries;
        popup.x = x;
        popup.current = -1;
        body.contentY = 0;
        popup.open();
        if (byKeyboard)
            popup.move(1, "");
    }
    // Goes to the next enabled entry that starts with `prefix`.
    function move(by: int, prefix: string): void {
        const count = popup.entries.length;
        const from = popup.current < 0 && by < 0 ? 0 : popup.current;
        for (let i = 1; i <= count; ++i) {
            const index = (from + by * i + count) % count;
            const entry = popup.entries[index];
            if (entry.enabled && entry.text.toLowerCase().startsWith(prefix)) {
                popup.current = index;
                body.show(rows.itemAt(index));
                return;
            }
        }
    }
    function run(index: int): void {
        const entry = popup.entries[index];
        if (!entry?.enabled)
            return;
        popup.close();
        entry.run();
    }

    width: 320
    height: Math.min(column.height + Theme.xs * 2,
                     (popup.parent?.Window.height ?? 0) - popup.y - Theme.sm)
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
        Accessible.name: popup.title
        Keys.onUpPressed: popup.move(-1, "")
        Keys.onDownPressed: popup.move(1, "")
        Keys.onLeftPressed: popup.stepped(-1)
        Keys.onRightPressed: popup.stepped(1)
        Keys.onReturnPressed: popup.run(popup.current)
        Keys.onEnterPressed: popup.run(popup.current)
        Keys.onSpacePressed: popup.run(popup.current)
        Keys.onPressed: event => {
            if (event.text > " ")
                popup.move(1, event.text.toLowerCase());
        }

        Column {
            id: column

            width: body.width - (body.interactive ? Theme.sm : 0)

            Repeater {
                id: rows

                model: popup.entries.length

                Column {
                    id: row

                    required property int index
                    readonly property var entry: popup.entries[row.index] ?? ({})
                    readonly property bool first: popup.entries[row.index - 1]?.group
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
                        highlighted: popup.current === row.index
                        Accessible.checked: row.entry.checked === true
                        onHoveredChanged: {
                            if (hovered)
                                popup.current = row.index;
                        }
                        onClicked: popup.run(row.index)
                    }
                }
            }
        }
    }
}
