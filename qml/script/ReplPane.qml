// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The REPL's transcript and input.
FocusScope {
    id: pane

    required property ScriptConsole script
    required property ScriptCompleter completer
    readonly property ScriptRepl repl: pane.script.repl
    readonly property alias lines: lines
    readonly property alias input: input
    // How many entries back in the history the input is; 0 is the text that was being typed.
    property int recalled: 0
    property string typedText

    signal locationWanted(string file, int line)

    function submit(): void {
        if (!pane.repl.submit(input.text, pane.script.dryRun))
            return;
        assist.context = (assist.context + input.text + ";\n").slice(-pane.completer.maxContext);
        input.clear();
        pane.recalled = 0;
        lines.toEnd();
    }
    function recall(step: int): void {
        const history = pane.repl.history;
        const next = pane.recalled + step;
        if (next < 0 || next > history.length)
            return;
        if (pane.recalled === 0)
            pane.typedText = input.text;
        pane.recalled = next;
        input.text = next === 0 ? pane.typedText : history[history.length - next];
        input.cursorPosition = input.length;
    }
    function handleKey(event: var): bool {
        if (assist.handleKey(event))
            return true;
        const before = input.text.slice(0, input.cursorPosition);
        const after = input.text.slice(input.cursorPosition);
        const isReturn = event.key === Qt.Key_Return || event.key === Qt.Key_Enter;
        if (isReturn && !(event.modifiers & Qt.ShiftModifier) && pane.repl.isComplete(input.text))
            pane.submit();
        else if (isReturn)
            assist.colors.replace(input.selectionStart, input.selectionEnd, "\n");
        else if (event.key === Qt.Key_Up && !before.includes("\n"))
            pane.recall(1);
        else if (event.key === Qt.Key_Down && !after.includes("\n"))
            pane.recall(-1);
        else if (event.key === Qt.Key_Tab && before.trim() !== "")
            assist.update(true);
        else if (event.key === Qt.Key_Tab)
            input.nextItemInFocusChain().forceActiveFocus(Qt.TabFocusReason);
        else if (event.matches(StandardKey.Copy) && input.selectedText === "")
            input.length > 0 && !pane.repl.busy ? input.clear() : pane.repl.interrupt();
        else
            return false;
        return true;
    }

    OutputList {
        id: lines

        objectName: "replOutput"
        anchors.top: parent.top
        anchors.bottom: prompt.top
        width: parent.width
        output: pane.repl
        Accessible.name: qsTr("REPL output")
        onLocationWanted: (file, line) => pane.locationWanted(file, line)
    }
    UiText {
        anchors.fill: lines
        anchors.margins: Theme.lg
        visible: pane.repl.count === 0
        text: qsTr("Enter JavaScript, such as cluster.nodes(). Variables persist between inputs.")
        color: Theme.textMuted
        wrapMode: Text.Wrap
        horizontalAlignment: Text.AlignHCenter
    }
    Rectangle {
        id: prompt

        anchors.bottom: help.top
        width: parent.width
        height: Math.min(input.implicitHeight, pane.height / 2)
        color: Theme.surface

        Rectangle {
            width: parent.width
            height: 1
            color: input.activeFocus ? Theme.focus : Theme.line
        }
        UiText {
            x: Theme.md
            y: Theme.sm
            text: pane.repl.busy ? "…" : ">"
            mono: true
            color: Theme.accent
            Accessible.ignored: true
        }
        ScrollView {
            anchors.fill: parent
            anchors.leftMargin: Theme.md + 18

            TextArea {
                id: input

                objectName: "replInput"
                focus: true
                padding: Theme.sm
                leftPadding: 0
                textFormat: TextEdit.PlainText
                wrapMode: TextEdit.WrapAnywhere
                selectByMouse: true
                color: Theme.text
                selectionColor: Theme.accent
                selectedTextColor: Theme.textOnAccent
                font.family: Theme.monoFamily
                font.pixelSize: Theme.small
                Accessible.name: qsTr("REPL input")
                Keys.onPressed: event => event.accepted = pane.handleKey(event)
            }
        }
    }
    Rectangle {
        anchors.fill: help
        color: Theme.surface
    }
    SignatureLine {
        id: help

        anchors.bottom: parent.bottom
        width: parent.width
        signature: assist.signature
        hint: qsTr("Return runs. Shift+Return adds a line. Up recalls. Ctrl+C interrupts.")
    }
    CodeAssist {
        id: assist

        area: input
        completer: pane.completer
    }
}
