// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The JavaScript editor: indentation, comments, completion, signature help, find and replace.
FocusScope {
    id: editor

    required property ScriptConsole script
    required property ScriptCompleter completer
    readonly property alias area: code.area
    readonly property alias findBar: findBar
    readonly property string indent: "    "
    property bool loading: false

    function goToLine(line: int): void {
        code.goToLine(line);
    }
    function load(): void {
        if (code.text === editor.script.text)
            return;
        editor.loading = true;
        code.text = editor.script.text;
        editor.loading = false;
        assist.signature = null;
    }
    function lineStart(position: int): int {
        return position === 0 ? 0 : code.text.lastIndexOf("\n", position - 1) + 1;
    }
    function lineBeforeCursor(): string {
        const end = editor.area.selectionStart;
        return code.text.slice(editor.lineStart(end), end);
    }
    function insert(text: string): void {
        assist.colors.replace(editor.area.selectionStart, editor.area.selectionEnd, text);
    }
    // Replaces the selected lines with what `change` makes of their list.
    function changeLines(change: var): void {
        const area = editor.area;
        const selects = area.selectionEnd > area.selectionStart;
        const from = editor.lineStart(area.selectionStart);
        const next = code.text.indexOf("\n", area.selectionEnd - (selects ? 1 : 0));
        const to = next < 0 ? code.text.length : next;
        const text = change(code.text.slice(from, to).split("\n")).join("\n");
        assist.colors.replace(from, to, text);
        if (selects)
            area.select(from, from + text.length);
    }
    function toggleComment(): void {
        editor.changeLines(lines => {
            const commented = lines.every(line => /^\s*(\/\/|$)/.test(line));
            return lines.map(line => commented ? line.replace(/\/\/ ?/, "")
                                               : line.replace(/^\s*(?=\S)/, "$&// "));
        });
    }
    function breakLine(): void {
        const line = editor.lineBeforeCursor();
        const outer = "\n" + /^[ \t]*/.exec(line)[0];
        const opens = /[([{][\s#]*$/.test(assist.colors.mask(line));
        const closes = opens && /[)\]}]/.test(code.text.charAt(editor.area.selectionEnd));
        const inner = outer + (opens ? editor.indent : "");
        const cursor = editor.area.selectionStart + inner.length;
        editor.insert(closes ? inner + outer : inner);
        editor.area.cursorPosition = cursor;
    }
    // Aligns a closing bracket at the start of a line with the line that opened it.
    function closeBracket(bracket: string): bool {
        const line = editor.lineBeforeCursor();
        const start = editor.area.selectionStart - line.length;
        const open = /^[ \t]+$/.test(line)
                   ? editor.completer.openBracket(assist.colors.mask(code.text.slice(0, start)))
                   : null;
        if (!open)
            return false;
        const outer = /^[ \t]*/.exec(code.text.slice(editor.lineStart(open.at), open.at))[0];
        assist.colors.replace(start, editor.area.selectionEnd, outer + bracket);
        return true;
    }
    function handleKey(event: var): bool {
        if (assist.handleKey(event))
            return true;
        if (event.modifiers & Qt.ControlModifier)
            return false;
        if (event.key === Qt.Key_Return || event.key === Qt.Key_Enter)
            editor.breakLine();
        else if (event.key === Qt.Key_Backtab)
            editor.changeLines(lines => lines.map(line => line.replace(/^( {1,4}|\t)/, "")));
        else if (event.key === Qt.Key_Tab && editor.area.selectedText === "")
            editor.insert(editor.indent.slice(editor.lineBeforeCursor().length % 4));
        else if (event.key === Qt.Key_Tab)
            editor.changeLines(lines => lines.map(line => line ? editor.indent + line : line));
        else if (event.key === Qt.Key_Escape && findBar.visible)
            findBar.hide();
        else
            return /^[)\]}]$/.test(event.text) && editor.closeBracket(event.text);
        return true;
    }

    Component.onCompleted: editor.load()

    ColumnLayout {
        anchors.fill: parent
        spacing: 0

        FindBar {
            id: findBar

            Layout.fillWidth: true
            area: code.area
            onReplaceWanted: (from, to, text) => assist.colors.replace(from, to, text)
        }
        CodeEditor {
            id: code

            Layout.fillWidth: true
            Layout.fillHeight: true
            focus: true
            label: qsTr("Script")
            marks: editor.script.marks
            area.persistentSelection: true
            onEdited: text => {
                // Highlighting also reports a change, and TextArea normalises no-break spaces.
                if (!editor.loading && code.area.canUndo + code.area.canRedo > 0)
                    editor.script.text = text;
            }
            onKeyed: event => event.accepted = editor.handleKey(event)
        }
        Rectangle {
            Layout.fillWidth: true
            implicitHeight: help.height
            color: Theme.sunken

            SignatureLine {
                id: help

                objectName: "signatureHelp"
                anchors.left: parent.left
                anchors.right: position.left
                signature: assist.signature
                hint: qsTr("Ctrl+Space completes names. F6 leaves the editor.")
            }
            NoteText {
                id: position

                anchors.right: parent.right
                anchors.rightMargin: Theme.lg
                height: parent.height
                text: qsTr("Line %1, column %2").arg(code.currentLine).arg(
                          code.area.cursorPosition - editor.lineStart(code.area.cursorPosition) + 1)
            }
        }
    }
    CodeAssist {
        id: assist

        area: code.area
        completer: editor.completer
    }
    Connections {
        target: editor.script

        function onTextChanged(): void {
            editor.load();
        }
    }
}
