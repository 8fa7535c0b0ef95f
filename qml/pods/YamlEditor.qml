// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// Kubernetes YAML with highlighting, find, completion, field help and errors at their lines.
FocusScope {
    id: editor

    required property string label
    // The cluster whose OpenAPI is used.
    property PodsModel model
    property alias text: code.text
    property alias marks: code.marks
    property alias readOnly: code.readOnly
    property alias area: code.area
    property var help: ({})
    // Why the list may open: "typed", "requested" or "".
    property string trigger

    signal edited(string text)
    // A key that the editor has no use for, before the text gets it.
    signal keyed(var event)

    function refresh(): void {
        if (editor.trigger !== "" && editor.area.activeFocus)
            suggestions.look(editor.trigger === "requested");
        else
            suggestions.close();
        editor.showHelp();
    }
    function showHelp(): void {
        editor.help = assist.help(editor.area.cursorPosition,
                                  suggestions.visible ? suggestions.current?.text ?? "" : "");
    }
    function nextError(): void {
        const lines = Object.keys(code.markOfLine).map(Number);
        code.goToLine(lines.find(line => line > code.currentLine) ?? lines[0] ?? code.currentLine);
    }
    function handleKey(event: var): bool {
        const { selectionStart: from, selectionEnd: to } = editor.area;
        const plain = (event.modifiers & ~Qt.KeypadModifier) === Qt.NoModifier;
        editor.trigger = "";
        if (plain && suggestions.take(event.key))
            return true;
        if (event.key === Qt.Key_Escape && findBar.visible) {
            findBar.hide();
        } else if (editor.readOnly) {
            return false;
        } else if (event.key === Qt.Key_Space && event.modifiers === Qt.ControlModifier) {
            editor.trigger = "requested";
            assist.retry();
            editor.refresh();
        } else if (plain && (event.key === Qt.Key_Return || event.key === Qt.Key_Enter)) {
            const line = code.text.slice(0, from).split("\n").pop();
            const indent = /^ *(- +(?=\S+:( |$)))?/.exec(line)[0].replace("-", " ");
            colors.replace(from, to, "\n" + indent + (/:( [|>]-?)?$/.test(line) ? "  " : ""));
        } else if (plain && event.key === Qt.Key_Tab) {
            colors.replace(from, to, code.text.slice(from, to).replace(/^|\n(?=.)/g, "$&  "));
        } else {
            if (/^[\w./]$/.test(event.text) && !(event.modifiers & Qt.ControlModifier))
                editor.trigger = suggestions.visible ? "requested" : "typed";
            editor.keyed(event);
            return event.accepted;
        }
        return true;
    }

    ManifestAssist {
        id: assist

        model: editor.visible ? editor.model : null
        text: code.text
        onChanged: pause.restart()
        onLoaded: pause.restart()
    }
    Timer {
        id: pause

        interval: 60
        onTriggered: editor.refresh()
    }
    Shortcut {
        sequence: "Ctrl+F"
        enabled: editor.visible
        onActivated: findBar.show(false)
    }
    Keys.onPressed: event => {
        if (event.key === Qt.Key_F3)
            findBar.step(event.modifiers & Qt.ShiftModifier);
        else if (event.key === Qt.Key_F8)
            editor.nextError();
    }
    FindBar {
        id: findBar

        width: parent.width
        area: code.area
        onReplaceWanted: (from, to, text) => colors.replace(from, to, text)
    }
    CodeEditor {
        id: code

        anchors.fill: parent
        anchors.topMargin: findBar.visible ? findBar.height : 0
        anchors.bottomMargin: footer.height
        focus: true
        label: editor.label
        area.persistentSelection: true
        area.onCursorPositionChanged: pause.restart()
        area.onPressed: editor.trigger = ""
        onEdited: text => editor.edited(text)
        onKeyed: event => event.accepted = editor.handleKey(event)
    }
    YamlColors {
        id: colors

        textDocument: code.area.textDocument
        sectionColor: Theme.accent
        nameColor: Theme.green
        remarkColor: Theme.textMuted
        specifierColor: Theme.warn
    }
    Repeater {
        parent: code.area
        model: Object.values(code.markOfLine)

        UiText {
            required property var modelData
            readonly property rect end: code.area.positionToRectangle(
                code.text.split("\n", modelData.line).join("\n").length)

            x: end.x + Theme.xl
            y: end.y
            width: code.area.width - x - Theme.lg
            height: end.height
            text: Format.oneLine(modelData.message)
            color: Theme.bad
        }
    }
    SuggestionList {
        id: suggestions

        area: code.area
        draft: assist
        onCurrentChanged: editor.showHelp()
    }
    Column {
        id: footer

        x: Theme.lg
        anchors.bottom: parent.bottom
        width: parent.width - Theme.lg * 2
        height: Theme.small * 4 + Theme.lg
        topPadding: Theme.sm

        UiText {
            width: parent.width
            mono: Boolean(editor.help.title)
            color: mono ? Theme.text : Theme.textMuted
            text: editor.help.title ?? (editor.readOnly ? qsTr("Ctrl+F finds text.")
                  : qsTr("Ctrl+Space completes fields and values. Ctrl+F finds text."))
        }
        MutedParagraph {
            text: editor.help.text ?? ""
            font.pixelSize: Theme.small
            maximumLineCount: 2
        }
    }
}
