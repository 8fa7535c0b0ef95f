// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// Text with line numbers, and marks at the lines that have something to say.
// marks: {line (from 1), severity: "Error" | "Warning", message}
FocusScope {
    id: editor

    required property string label
    property alias text: area.text
    property alias area: area
    property bool readOnly: false
    property var marks: []
    readonly property var markOfLine: {
        const out = {};
        for (const mark of editor.marks)
            if (!(mark.line in out) || mark.severity === "Error")
                out[mark.line] = mark;
        return out;
    }
    readonly property real lineHeight: area.contentHeight / Math.max(1, area.lineCount)

    readonly property int currentLine: area.text.slice(0, area.cursorPosition).split("\n").length

    signal edited(string text)
    // A key before the text gets it: who takes it accepts it.
    signal keyed(var event)

    function goToLine(line: int): void {
        const lines = area.text.split("\n").slice(0, Math.max(0, line - 1));
        area.cursorPosition = Math.min(area.length, lines.join("\n").length + (line > 1 ? 1 : 0));
        area.forceActiveFocus();
    }

    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    UiFlickable {
        id: flick

        anchors.fill: parent
        contentWidth: Math.max(width, gutter.width + area.implicitWidth)
        contentHeight: Math.max(height, area.implicitHeight)

        ScrollBar.horizontal: UiScrollBar {}

        EditorGutter {
            id: gutter

            x: flick.contentX
            z: 1
            markOfLine: editor.markOfLine
            lineHeight: editor.lineHeight
            lineCount: area.lineCount
            topPadding: area.topPadding
            height: flick.contentHeight
            viewTop: flick.contentY
            viewHeight: flick.height
            currentLine: editor.currentLine
        }
        Rectangle {
            x: gutter.width
            y: area.cursorRectangle.y
            width: area.width
            height: editor.lineHeight
            visible: area.activeFocus && !editor.readOnly
            color: Theme.hover
            opacity: 0.6
        }
        TextArea {
            id: area

            x: gutter.width
            width: flick.contentWidth - gutter.width
            height: flick.contentHeight
            focus: true
            padding: Theme.sm
            readOnly: editor.readOnly
            textFormat: TextEdit.PlainText
            wrapMode: TextEdit.NoWrap
            selectByMouse: true
            color: Theme.text
            selectionColor: Theme.accent
            selectedTextColor: Theme.textOnAccent
            placeholderTextColor: Theme.textMuted
            font.family: Theme.monoFamily
            font.pixelSize: Theme.body
            background: Item {}
            Accessible.name: editor.label
            Keys.priority: Keys.BeforeItem
            Keys.onPressed: event => editor.keyed(event)
            onTextChanged: editor.edited(area.text)
            onCursorRectangleChanged: {
                const x = area.cursorRectangle.x;
                const visibleWidth = flick.width - gutter.width - Theme.xl;
                if (x < flick.contentX)
                    flick.contentX = Math.max(0, x - Theme.xl);
                else if (visibleWidth > 0 && x > flick.contentX + visibleWidth)
                    flick.contentX = Math.min(x - visibleWidth, flick.contentWidth - flick.width);
                const y = area.cursorRectangle.y;
                if (y < flick.contentY)
                    flick.contentY = y;
                else if (y + editor.lineHeight * 2 > flick.contentY + flick.height)
                    flick.contentY = Math.max(0, y + editor.lineHeight * 2 - flick.height);
            }
        }
    }
}
