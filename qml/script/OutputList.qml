// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The lines of a ScriptOutput. It follows the end until the user scrolls up. A click selects a
// line, and Shift+click a range.
ListView {
    id: lines

    required property ScriptOutput output
    property bool follow: true
    property int anchorRow: -1
    property int endRow: -1
    readonly property int firstSelected: Math.min(lines.anchorRow, lines.endRow)
    readonly property int lastSelected: Math.max(lines.anchorRow, lines.endRow)
    readonly property int dropped: lines.output.dropped

    signal locationWanted(string file, int line)

    function toEnd(): void {
        lines.follow = true;
        lines.positionViewAtEnd();
    }
    function select(from: int, to: int): void {
        lines.anchorRow = from;
        lines.endRow = to;
    }
    // Copies the selected lines, or all if none is selected.
    function copy(): void {
        PlainText.copy(lines.anchorRow < 0
                       ? lines.output.outputText()
                       : lines.output.outputText(lines.firstSelected, lines.lastSelected));
    }
    function activate(row: var): void {
        if (row?.location)
            lines.locationWanted(row.location[1], Number(row.location[2]));
    }

    topMargin: Theme.sm
    bottomMargin: Theme.sm
    clip: true
    activeFocusOnTab: true
    keyNavigationEnabled: false
    reuseItems: true
    boundsBehavior: Flickable.StopAtBounds
    model: lines.output
    Accessible.role: Accessible.List
    onHeightChanged: soon.restart()
    onDroppedChanged: lines.select(-1, -1)
    onMovementEnded: {
        lines.follow = lines.atYEnd;
        ReadingOrder.mend(lines.contentItem);
    }
    Keys.onPressed: event => {
        const step = event.key === Qt.Key_Up ? -1 : event.key === Qt.Key_Down ? 1 : 0;
        event.accepted = true;
        if (event.matches(StandardKey.Copy)) {
            lines.copy();
        } else if (event.matches(StandardKey.SelectAll)) {
            lines.select(0, lines.count - 1);
        } else if (event.key === Qt.Key_Return && event.modifiers === Qt.NoModifier) {
            lines.activate(lines.itemAtIndex(lines.endRow));
        } else if (step !== 0 && lines.count > 0) {
            const last = lines.count - 1;
            const row = lines.endRow < 0 ? last : Math.max(0, Math.min(last, lines.endRow + step));
            const extend = event.modifiers & Qt.ShiftModifier && lines.anchorRow >= 0;
            lines.select(extend ? lines.anchorRow : row, row);
            lines.follow = row === last;
            lines.positionViewAtIndex(row, ListView.Contain);
        } else {
            event.accepted = false;
        }
    }

    ScrollBar.vertical: UiScrollBar {
        onPressedChanged: lines.follow = !pressed && lines.atYEnd
    }

    delegate: OutputLine {
        id: row

        width: lines.width
        selected: row.index >= lines.firstSelected && row.index <= lines.lastSelected
        onClicked: (button, modifiers) => {
            const extend = modifiers & Qt.ShiftModifier && lines.anchorRow >= 0;
            if (button === Qt.LeftButton || !row.selected)
                lines.select(extend ? lines.anchorRow : row.index, row.index);
            lines.forceActiveFocus();
            if (button === Qt.RightButton)
                menu.popup();
            else if (!extend)
                lines.activate(row);
        }
    }

    UiMenu {
        id: menu

        UiMenuItem {
            text: qsTr("Copy")
            glyph: "copy"
            keys: "Ctrl+C"
            onTriggered: lines.copy()
        }
        UiMenuItem {
            text: qsTr("Copy all")
            onTriggered: PlainText.copy(lines.output.outputText())
        }
    }
    // Runs once per batch, after the layout.
    Timer {
        id: soon

        interval: 0
        onTriggered: {
            if (lines.follow)
                lines.positionViewAtEnd();
            ReadingOrder.mend(lines.contentItem);
        }
    }
    // The list's own count does not change if a batch replaces as many lines as it adds.
    Connections {
        target: lines.output

        function onCountChanged(): void {
            if (lines.output.count === 0) {
                lines.select(-1, -1);
                lines.follow = true;
            }
            soon.restart();
        }
    }
}
