// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items

// Adds JavaScript highlighting, completion and signature help to a TextArea, whose key presses must
// go to handleKey() first.
Item {
    id: assist

    required property TextArea area
    required property ScriptCompleter completer
    // Code that precedes the text, such as earlier REPL inputs.
    property string context
    readonly property alias colors: colors
    property var items: []
    property string prefix
    // See ScriptCompleter.signature().
    property var signature: null
    property bool typing: false

    function codeBeforeCursor(): string {
        const text = assist.context + assist.area.text.slice(0, assist.area.cursorPosition);
        assist.completer.plainText = text.slice(-assist.completer.maxContext);
        return colors.mask(text);
    }
    function update(requested: bool): void {
        const code = assist.codeBeforeCursor();
        assist.signature = assist.completer.signature(code);
        const found = requested || assist.typing ? assist.completer.complete(code) : null;
        assist.typing = false;
        // A word that is complete offers nothing, so that Return starts a new line.
        const offers = found && (requested || ((found.afterDot || found.prefix.length >= 2)
                                     && !found.items.some(item => item.name === found.prefix)));
        assist.prefix = found?.prefix ?? "";
        assist.items = offers ? found.items : [];
        list.currentIndex = 0;
    }
    function refresh(): void {
        assist.update(false);
    }
    function accept(index: int): void {
        const name = assist.items[index].name;
        const end = assist.area.cursorPosition;
        assist.items = [];
        colors.replace(end - assist.prefix.length, end, name);
    }
    function handleKey(event: var): bool {
        const plain = (event.modifiers & ~Qt.KeypadModifier) === Qt.NoModifier;
        const accepts = [Qt.Key_Tab, Qt.Key_Return, Qt.Key_Enter].includes(event.key);
        if (assist.typing) // the list must not lag behind fast typing
            assist.refresh();
        const open = assist.items.length > 0;
        if (event.key === Qt.Key_Space && event.modifiers === Qt.ControlModifier) {
            assist.update(true);
        } else if (open && plain && accepts) {
            assist.accept(list.currentIndex);
        } else if (open && plain && (event.key === Qt.Key_Down || event.key === Qt.Key_Up)) {
            const step = event.key === Qt.Key_Down ? 1 : assist.items.length - 1;
            list.currentIndex = (list.currentIndex + step) % assist.items.length;
        } else if (open && event.key === Qt.Key_Escape) {
            assist.items = [];
        } else {
            const isCommand = event.modifiers & Qt.ControlModifier;
            assist.typing = !isCommand && (/^[\w$.]$/.test(event.text)
                                           || (open && event.key === Qt.Key_Backspace));
            return false;
        }
        return true;
    }

    JavaScriptColors {
        id: colors

        textDocument: assist.area.textDocument
        sectionColor: Theme.series[3]
        nameColor: Theme.green
        remarkColor: Theme.textMuted
        specifierColor: Theme.warn
        callColor: Theme.accent
    }
    Connections {
        target: assist.area

        function onCursorPositionChanged(): void {
            if (assist.area.activeFocus)
                Qt.callLater(assist.refresh);
        }
        function onActiveFocusChanged(): void {
            assist.items = [];
        }
    }
    Popup {
        id: popup

        readonly property rect cursor: assist.area.cursorRectangle
        readonly property bool fitsBelow: popup.visible && popup.height
            < assist.Window.height - assist.area.mapToItem(null, 0, cursor.bottom).y - Theme.sm

        parent: assist.area
        x: popup.cursor.x - Theme.md - metrics.advanceWidth
        y: popup.fitsBelow ? popup.cursor.bottom + 2 : popup.cursor.y - popup.height - 2
        width: 460
        padding: Theme.xs
        margins: Theme.xs
        visible: assist.items.length > 0 && assist.visible
        closePolicy: Popup.NoAutoClose
        background: Rectangle {
            color: Theme.raised
            border.color: Theme.lineStrong
            radius: Theme.radius
        }
        contentItem: Column {
            ListView {
                id: list

                objectName: "completions"
                width: parent.width
                height: Math.min(assist.items.length, 8) * 24
                clip: true
                model: assist.items.length
                highlightMoveDuration: 0
                Accessible.role: Accessible.PopupMenu
                Accessible.name: qsTr("Completions")

                ScrollBar.vertical: UiScrollBar {}

                delegate: Rectangle {
                    id: row

                    required property int index
                    readonly property var member: assist.items[row.index] ?? null

                    width: list.width
                    height: 24
                    radius: Theme.radiusSmall
                    color: row.ListView.isCurrentItem ? Theme.selected : "transparent"
                    Accessible.role: Accessible.MenuItem
                    Accessible.name: name.text

                    UiText {
                        id: name

                        x: Theme.sm
                        height: parent.height
                        text: row.member?.name ?? ""
                        mono: true
                        color: row.member?.parameters ? Theme.accent : Theme.text
                        Accessible.ignored: true
                    }
                    UiText {
                        anchors.left: name.right
                        anchors.right: parent.right
                        anchors.rightMargin: Theme.md
                        height: parent.height
                        text: row.member ? assist.completer.describe(row.member)
                                               .slice(name.text.length) : ""
                        mono: true
                        color: Theme.textMuted
                        Accessible.ignored: true
                    }
                    MouseArea {
                        anchors.fill: parent
                        onClicked: assist.accept(row.index)
                    }
                }
            }
            UiText {
                width: parent.width
                padding: Theme.sm
                visible: text !== ""
                text: assist.items[list.currentIndex]?.doc ?? ""
                font.pixelSize: Theme.small
                wrapMode: Text.Wrap
            }
        }
    }
    TextMetrics {
        id: metrics

        font: assist.area.font
        text: assist.prefix
    }
}
