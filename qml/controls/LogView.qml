// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// A log that follows its end until the user scrolls up or selects lines.
Item {
    id: view

    required property LogWindow log
    // The unit whose log is wanted. `log` follows it after a short delay.
    required property string unit
    property bool follow: true
    property bool placed: true // false: what logs has no place where it could
    property bool showsState: true // false: the owner explains an empty log
    // The ends of the selection, as rows; -1 without one.
    property int anchorRow: -1
    property int cursorRow: -1
    readonly property int firstSelected: Math.min(view.anchorRow, view.cursorRow)
    readonly property int lastSelected: Math.max(view.anchorRow, view.cursorRow)

    function select(anchor: int, cursor: int): void {
        view.anchorRow = anchor;
        view.cursorRow = cursor;
        if (cursor >= 0)
            view.follow = false;
    }
    function copy(first: int, last: int): void {
        const texts = [];
        for (let row = Math.max(0, first); row <= last; ++row)
            texts.push(view.log.textOf(row));
        if (texts.length > 0)
            PlainText.copy(texts.join("\n"));
    }
    // Returns whether the key was handled.
    function handleSelectionKey(event: var): bool {
        const step = event.key === Qt.Key_Down ? 1 : event.key === Qt.Key_Up ? -1 : 0;
        const last = view.log.count - 1;
        if (event.matches(StandardKey.Copy)) {
            view.copy(view.firstSelected, view.lastSelected);
        } else if (event.matches(StandardKey.SelectAll) && last >= 0) {
            view.select(0, last);
        } else if (event.key === Qt.Key_Menu) {
            menu.popup(view, Theme.xl, Theme.xl);
        } else if (event.key === Qt.Key_Escape && view.cursorRow >= 0) {
            view.select(-1, -1);
        } else if (step !== 0 && event.modifiers === Qt.ShiftModifier && last >= 0) {
            const row = view.cursorRow < 0 ? last
                                           : Math.max(0, Math.min(last, view.cursorRow + step));
            view.select(view.anchorRow < 0 ? row : view.anchorRow, row);
            lines.positionViewAtIndex(row, ListView.Contain);
        } else {
            return false;
        }
        return true;
    }
    function scrollBy(pixels: real): void {
        const most = lines.originY + lines.contentHeight - lines.height;
        lines.contentY = Math.max(lines.originY, Math.min(most, lines.contentY + pixels));
        view.follow = lines.atYEnd;
        soon.restart();
    }
    function followEnd(): void {
        view.select(-1, -1);
        view.follow = true;
        lines.positionViewAtEnd();
    }

    // After the new lines have their place.
    Timer {
        id: soon

        interval: 0
        onTriggered: {
            if (view.follow && !bar.pressed)
                lines.positionViewAtEnd();
            ReadingOrder.mend(lines.contentItem);
        }
    }

    // The list's own count says nothing of a batch that replaces as many lines as it brings.
    Connections {
        target: view.log

        function onCountChanged(): void {
            soon.restart();
        }
        function onModelReset(): void {
            if (view.cursorRow >= 0)
                view.followEnd();
        }
        // The selection stays on its lines while older ones are dropped.
        function onRowsRemoved(parent: var, first: int, last: int): void {
            const moved = row => row < first ? row : Math.max(first, row - (last - first + 1));
            if (view.firstSelected >= first && view.lastSelected <= last)
                view.select(-1, -1);
            else
                view.select(moved(view.anchorRow), moved(view.cursorRow));
        }
    }
    UiLogSheet {
        id: common

        model: view.log
    }
    UiMenu {
        id: menu

        UiMenuItem {
            text: qsTr("Copy")
            glyph: "copy"
            keys: "Ctrl+C"
            enabled: view.cursorRow >= 0
            onTriggered: view.copy(view.firstSelected, view.lastSelected)
        }
        UiMenuItem {
            objectName: "copyLog"
            text: qsTr("Copy all")
            enabled: view.log.count > 0
            onTriggered: view.copy(0, view.log.count - 1)
        }
        UiMenuItem {
            objectName: "log.json"
            text: common.jsonFields ? qsTr("Show raw JSON") : qsTr("Show JSON as fields")
            onTriggered: common.jsonFields = !common.jsonFields
        }
    }
    Rectangle {
        anchors.fill: parent
        color: Theme.sunken
    }
    ListView {
        id: lines

        anchors.fill: parent
        anchors.margins: Theme.xs
        clip: true
        model: view.log
        reuseItems: true
        activeFocusOnTab: true
        boundsBehavior: Flickable.StopAtBounds
        Accessible.role: Accessible.List
        Accessible.name: qsTr("Log of %1").arg(view.log.unit)
        onHeightChanged: soon.restart()
        onContentHeightChanged: soon.restart()
        onMovementEnded: {
            view.follow = lines.atYEnd;
            soon.restart();
        }
        keyNavigationEnabled: false
        Keys.onPressed: event => {
            event.accepted = view.handleSelectionKey(event);
            if (event.accepted)
                return;
            const steps = ({
                    [Qt.Key_Down]: 40,
                    [Qt.Key_Up]: -40,
                    [Qt.Key_PageDown]: lines.height - 40,
                    [Qt.Key_PageUp]: 40 - lines.height,
                    [Qt.Key_Home]: -lines.contentHeight
                });
            event.accepted = event.key === Qt.Key_End || event.key in steps;
            if (event.key === Qt.Key_End)
                view.followEnd();
            else if (event.accepted)
                view.scrollBy(steps[event.key]);
        }

        ScrollBar.vertical: UiScrollBar {
            id: bar

            onPressedChanged: {
                if (!bar.pressed)
                    view.follow = lines.atYEnd;
            }
        }

        delegate: SheetRow {
            required property int index

            width: lines.width
            sheet: common
            row: index
            current: index >= view.firstSelected && index <= view.lastSelected
            Accessible.role: Accessible.ListItem
            Accessible.name: spoken
            ListView.onReused: read() // the same row may now be another line
        }

        MouseArea {
            function rowAt(y: real): int {
                return lines.indexAt(1, lines.contentY + Math.max(0, Math.min(height - 1, y)));
            }

            objectName: "logLines"
            parent: lines
            anchors.fill: parent
            anchors.rightMargin: bar.width
            acceptedButtons: Qt.LeftButton | Qt.RightButton
            preventStealing: true
            onPressed: mouse => {
                const row = rowAt(mouse.y);
                const extend = (mouse.modifiers & Qt.ShiftModifier)
                        && view.anchorRow >= 0 && row >= 0;
                const isInside = row >= view.firstSelected && row <= view.lastSelected;
                lines.forceActiveFocus();
                if (mouse.button === Qt.LeftButton || !isInside)
                    view.select(extend ? view.anchorRow : row, row);
                if (mouse.button === Qt.RightButton)
                    menu.popup();
            }
            onPositionChanged: mouse => {
                const row = rowAt(mouse.y);
                if (!(mouse.buttons & Qt.LeftButton) || row < 0 || view.anchorRow < 0)
                    return;
                if (mouse.y < 0 || mouse.y > height)
                    view.scrollBy(mouse.y < 0 ? -20 : 20);
                view.select(view.anchorRow, row);
            }
        }
    }
    StateView {
        anchors.fill: parent
        visible: view.showsState && view.log.count === 0
        kind: {
            if (!view.placed)
                return "empty";
            if (view.log.unit !== view.unit)
                return "loading";
            if (view.log.errorText !== "")
                return "error";
            if (view.log.loading)
                return "loading";
            return view.log.total === 0 && view.log.unreachableNodes.length > 0 ? "error" : "empty";
        }
        glyph: "file"
        title: {
            if (!view.placed)
                return qsTr("No log: the unit is not scheduled");
            if (kind === "loading")
                return qsTr("Loading the log");
            if (kind === "error")
                return qsTr("Cannot read the log");
            return view.log.filter !== "" ? qsTr("No matching lines") : qsTr("No log entries");
        }
        text: {
            if (kind !== "error")
                return "";
            const nodes = Array.from(view.log.unreachableNodes).join(", ");
            return view.log.errorText
                    || qsTr("No response from %1. The other nodes have no entries.").arg(nodes);
        }
    }
    UiButton {
        anchors.right: parent.right
        anchors.bottom: parent.bottom
        anchors.margins: Theme.md
        visible: !view.follow
        glyph: "down"
        text: qsTr("Follow")
        onClicked: view.followEnd()
    }
}
