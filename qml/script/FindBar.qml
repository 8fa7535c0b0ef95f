// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Layouts
import Quarterdeck

// Finds and replaces text in a TextArea. Case matters only if the search text has a capital letter.
Rectangle {
    id: bar

    required property TextArea area
    // The start of each match.
    readonly property var matches: bar.visible ? bar.search(bar.area.text, needle.text) : []
    readonly property int current: bar.area.selectedText.length === needle.text.length
                                   ? bar.matches.indexOf(bar.area.selectionStart) : -1

    signal replaceWanted(int from, int to, string text)

    function pattern(text: string): var {
        return new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"),
                          text === text.toLowerCase() ? "gi" : "g");
    }
    function search(text: string, wanted: string): var {
        const starts = [];
        const pattern = bar.pattern(wanted);
        for (let found = wanted && pattern.exec(text); found; found = pattern.exec(text))
            starts.push(found.index);
        return starts;
    }
    function show(replacing: bool): void {
        const selected = bar.area.selectedText;
        if (selected !== "" && !/[\n\u2029]/.test(selected))
            needle.text = selected;
        bar.visible = true;
        const field = replacing && needle.text !== "" ? replacement : needle;
        field.forceActiveFocus();
        field.selectAll();
    }
    function hide(): void {
        bar.visible = false;
        bar.area.forceActiveFocus();
    }
    // Selects the first match at or after a position, or the last one before it; wraps around.
    function select(position: int, backwards: bool): void {
        const all = bar.matches;
        const at = backwards ? all.filter(start => start < position).pop() ?? all[all.length - 1]
                             : all.find(start => start >= position) ?? all[0];
        if (at !== undefined)
            bar.area.select(at, at + needle.text.length);
    }
    function step(backwards: bool): void {
        bar.visible = true;
        bar.select(backwards ? bar.area.selectionStart : bar.area.selectionEnd, backwards);
    }
    function replaceOne(): void {
        if (bar.current >= 0)
            bar.replaceWanted(bar.area.selectionStart, bar.area.selectionEnd, replacement.text);
        bar.step(false);
    }
    function replaceAll(): void {
        const from = bar.matches[0];
        const to = bar.matches[bar.matches.length - 1] + needle.text.length;
        bar.replaceWanted(from, to, bar.area.text.slice(from, to)
                          .replace(bar.pattern(needle.text), () => replacement.text));
    }

    implicitHeight: Theme.controlHeight + Theme.md
    visible: false
    color: Theme.surface
    Keys.onEscapePressed: bar.hide()

    RowLayout {
        anchors.fill: parent
        anchors.leftMargin: Theme.md
        anchors.rightMargin: Theme.sm
        spacing: Theme.xs

        UiField {
            id: needle

            objectName: "findField"
            Layout.fillWidth: true
            Layout.preferredWidth: 100
            label: qsTr("Find")
            placeholderText: label
            mono: true
            wrong: text !== "" && bar.matches.length === 0
            onTextEdited: bar.select(bar.area.selectionStart, false)
            Keys.onReturnPressed: event => bar.step(event.modifiers & Qt.ShiftModifier)
        }
        NoteText {
            Layout.preferredWidth: 72
            horizontalAlignment: Text.AlignHCenter
            text: bar.current >= 0 ? qsTr("%1 of %2").arg(bar.current + 1).arg(bar.matches.length)
                                   : qsTr("Matches: %1").arg(bar.matches.length)
        }
        UiButton {
            ghost: true
            glyph: "up"
            hint: qsTr("Previous match (Shift+F3)")
            onClicked: bar.step(true)
        }
        UiButton {
            ghost: true
            glyph: "down"
            hint: qsTr("Next match (F3)")
            onClicked: bar.step(false)
        }
        UiField {
            id: replacement

            objectName: "replaceField"
            visible: !bar.area.readOnly
            Layout.fillWidth: true
            Layout.preferredWidth: 100
            label: qsTr("Replace with")
            placeholderText: label
            mono: true
            onAccepted: bar.replaceOne()
        }
        UiButton {
            text: qsTr("Replace")
            visible: !bar.area.readOnly
            enabled: bar.matches.length > 0
            onClicked: bar.replaceOne()
        }
        UiButton {
            objectName: "replaceAll"
            visible: !bar.area.readOnly
            text: qsTr("All")
            hint: qsTr("Replace all matches")
            enabled: bar.matches.length > 0
            onClicked: bar.replaceAll()
        }
        UiButton {
            ghost: true
            glyph: "close"
            hint: qsTr("Close (Escape)")
            onClicked: bar.hide()
        }
    }
}
