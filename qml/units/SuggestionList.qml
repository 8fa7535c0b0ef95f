// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// What may be written at the cursor of a unit file. The text keeps the keyboard: take() gets its
// keys first.
Popup {
    id: popup

    required property TextArea area
    required property var draft // a UnitDraft or a ManifestAssist
    property var found: ({}) // as draft.suggest() gives it
    property int from: 0
    property int behind: 0 // letters after the cursor that belong to the word
    property int seen: 0 // the length of the text that was asked about
    property var items: []
    readonly property var current: popup.items[list.currentIndex] ?? null

    // `wanted`: also where nothing is begun.
    function look(wanted: bool): void {
        popup.found = popup.draft.suggest(popup.area.cursorPosition);
        const begun = popup.area.cursorPosition - popup.found.from;
        popup.from = popup.found.from;
        popup.behind = popup.found.to - popup.area.cursorPosition;
        popup.seen = popup.area.length;
        popup.items = wanted || begun > 1 ? popup.found.items : [];
        list.currentIndex = 0;
        if (popup.items.length === 0)
            popup.close();
        else if (!popup.opened)
            popup.open();
    }
    function accept(): void {
        const insert = popup.current.insert;
        popup.close();
        popup.area.remove(popup.from, popup.area.cursorPosition + popup.behind);
        popup.area.insert(popup.from, insert);
        popup.area.cursorPosition = popup.from + insert.length;
        if (insert.endsWith("="))
            popup.look(true); // what an option takes comes next
    }
    // Whether the key was for the list.
    function take(key: int): bool {
        if (popup.opened && popup.area.length !== popup.seen)
            popup.look(true); // this key came before the list was up to date
        if (!popup.opened)
            return false;
        const last = popup.items.length - 1;
        if (key === Qt.Key_Down)
            list.currentIndex = Math.min(last, list.currentIndex + 1);
        else if (key === Qt.Key_Up)
            list.currentIndex = Math.max(0, list.currentIndex - 1);
        else if (key === Qt.Key_PageDown)
            list.currentIndex = Math.min(last, list.currentIndex + 7);
        else if (key === Qt.Key_PageUp)
            list.currentIndex = Math.max(0, list.currentIndex - 7);
        else if (key === Qt.Key_Return || key === Qt.Key_Enter || key === Qt.Key_Tab)
            popup.accept();
        else if (key === Qt.Key_Escape)
            popup.close();
        else
            return false;
        return true;
    }

    parent: popup.area
    x: Math.min(popup.area.positionToRectangle(popup.from).x, Math.max(0, popup.area.width - width))
    y: popup.area.cursorRectangle.y + popup.area.cursorRectangle.height + Theme.xs
    width: 520
    height: Math.min(8, popup.items.length) * 26 + Theme.xs * 2
    margins: Theme.sm
    padding: Theme.xs
    focus: false
    closePolicy: Popup.CloseOnPressOutside
    background: Rectangle {
        radius: Theme.radius
        color: Theme.raised
        border.color: Theme.lineStrong
    }

    Connections {
        target: popup.area

        // It went elsewhere, and nothing was typed.
        function onCursorPositionChanged(): void {
            if (popup.area.length === popup.seen)
                popup.close();
        }
    }

    contentItem: UiList {
        id: list

        objectName: "suggestions"
        model: popup.items
        onCurrentIndexChanged: list.positionViewAtIndex(list.currentIndex, ListView.Contain)
        Accessible.name: qsTr("Suggestions")

        delegate: Rectangle {
            id: row

            required property var modelData
            required property int index

            width: list.width
            height: 26
            radius: Theme.radiusSmall
            color: row.index === list.currentIndex ? Theme.selected : "transparent"
            Accessible.role: Accessible.ListItem
            Accessible.name: row.modelData.note ? row.modelData.text + ", " + row.modelData.note
                                                : row.modelData.text
            Accessible.selected: row.index === list.currentIndex

            UiText {
                id: word

                x: Theme.sm
                height: parent.height
                width: Math.min(implicitWidth, row.width - Theme.lg)
                text: row.modelData.text
                mono: true
                Accessible.ignored: true
            }
            NoteText {
                anchors.left: word.right
                anchors.leftMargin: Theme.md
                anchors.right: parent.right
                anchors.rightMargin: Theme.md
                height: parent.height
                text: row.modelData.note
                Accessible.ignored: true
            }
            TapHandler {
                onTapped: {
                    list.currentIndex = row.index;
                    popup.accept();
                }
            }
        }
    }
}
