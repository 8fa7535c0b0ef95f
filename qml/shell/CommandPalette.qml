// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// Ctrl+K: finds any object or action by name.
UiDialog {
    id: dialog

    required property ActionCatalog catalog
    readonly property WorkspaceStack stack: dialog.catalog.stack
    readonly property int rowHeight: Theme.rowHeight + Theme.xs
    property var results: []
    property int current: 0
    // The user has moved the selection, so results that arrive later must not take it away.
    property bool moved: false

    function show(): void {
        query.clear();
        dialog.open();
        dialog.restart();
        query.forceActiveFocus();
    }
    function restart(): void {
        dialog.moved = false;
        dialog.refresh();
    }
    function refresh(): void {
        if (!dialog.visible)
            return;
        const id = dialog.moved ? dialog.results[dialog.current]?.id : "";
        dialog.results = search.find(query.text);
        dialog.select(dialog.results.findIndex(result => result.id === id));
    }
    function select(row: int): void {
        dialog.current = Math.max(0, Math.min(dialog.results.length - 1, row));
        list.positionViewAtIndex(dialog.current, ListView.Contain);
    }
    function move(rows: int): void {
        dialog.moved = true;
        dialog.select(dialog.current + rows);
    }
    function run(row: int): void {
        const result = dialog.results[row];
        if (!result)
            return;
        search.remember(result);
        dialog.close();
        result.run();
    }

    title: qsTr("Command palette")
    width: 640
    padding: Theme.sm
    anchors.centerIn: undefined
    x: parent ? Math.round((parent.width - width) / 2) : 0
    y: 72
    closePolicy: Popup.CloseOnEscape | Popup.CloseOnPressOutside

    ObjectIndex {
        id: objects

        session: dialog.stack.session
        active: dialog.visible && dialog.stack.online
        onChanged: throttle.start()
    }
    ApplicationsModel {
        id: apps

        session: objects.session
        active: objects.active
        onChanged: throttle.start()
    }
    PaletteSearch {
        id: search

        catalog: dialog.catalog
        index: objects
        applications: apps
        onActionRequested: (object, action) => pending.start(object, action)
    }
    PendingAction {
        id: pending

        stack: dialog.stack
    }
    Timer {
        id: throttle

        interval: 80
        onTriggered: dialog.refresh()
    }
    // A workspace declares its own actions, so the unvisited ones are created, hidden and one at a
    // time.
    Timer {
        id: preloader

        readonly property WorkspaceEntry next: dialog.stack.all.find(
            entry => entry.status === Loader.Null) ?? null

        running: dialog.visible && dialog.stack.online && preloader.next !== null
        repeat: true
        interval: 15
        onTriggered: {
            preloader.next?.load(dialog.stack.session);
            throttle.start();
        }
    }

    contentItem: Column {
        spacing: Theme.sm

        UiField {
            id: query

            objectName: "paletteField"
            width: parent.width
            implicitHeight: 38
            maximumLength: 256
            label: qsTr("Search")
            placeholderText: qsTr("Search objects and actions")
            onTextChanged: dialog.restart()
            onAccepted: dialog.run(dialog.current)
            Keys.onDownPressed: dialog.move(1)
            Keys.onUpPressed: dialog.move(-1)
            Keys.onPressed: event => {
                if (event.key === Qt.Key_PageDown || event.key === Qt.Key_PageUp)
                    dialog.move(event.key === Qt.Key_PageDown ? 10 : -10);
            }
        }
        UiList {
            id: list

            width: parent.width
            height: Math.min(Math.max(1, dialog.results.length), 11) * dialog.rowHeight
            model: dialog.results.length
            reuseItems: true
            cacheBuffer: 0
            Accessible.name: qsTr("Results")

            delegate: PaletteRow {
                required property int index

                width: list.width
                height: dialog.rowHeight
                // The software renderer does not clip an icon that is wholly outside the list.
                opacity: y < list.contentY + list.height && y + height > list.contentY ? 1 : 0
                result: dialog.results[index] ?? ({})
                current: index === dialog.current
                onChosen: dialog.run(index)
            }

            UiText {
                anchors.centerIn: parent
                visible: dialog.results.length === 0
                text: objects.loading || preloader.running ? qsTr("Searching…") : qsTr("No matches")
                color: Theme.textMuted
            }
        }
        UiText {
            x: Theme.md
            width: parent.width - Theme.xl
            height: 20
            text: objects.incomplete.length > 0
                  ? qsTr("Results may be incomplete for: %1").arg(
                        Array.from(objects.incomplete).map(search.typeName).join(", "))
                  : qsTr("Examples: node-1 · drain node-1 · restart web · units !web · /config")
            color: objects.incomplete.length > 0 ? Theme.warn : Theme.textMuted
            font.pixelSize: Theme.caption
        }
    }
}
