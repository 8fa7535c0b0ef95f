// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// The journals of all nodes as one log.
Workspace {
    id: place

    readonly property JournalModel log: place.session.journal
    readonly property bool detailed: place.log.currentRow >= 0
    readonly property var current: place.log.originOf(place.log.currentRow)
    property string wantedNode

    function focusFilter(): bool {
        filters.focusPattern();
        return true;
    }
    function copy(): void {
        PlainText.copy(place.log.textOf(place.log.currentRow, place.log.currentRow));
    }
    function showOnly(unit: string): void {
        place.log.filter.units = unit;
        place.log.filter.apply();
    }
    function reveal(kind: string, key: string, node: string): void {
        place.log.filter.clear();
        place.showOnly(key);
        place.wantedNode = node;
        place.chooseWantedNode();
    }
    // The nodes may be listed only after reveal().
    function chooseWantedNode(): void {
        const sources = Array.from(place.log.sources);
        const source = sources.find(one => [one.id, one.name].includes(place.wantedNode));
        if (place.wantedNode === "" || sources.length === 0)
            return;
        place.wantedNode = "";
        if (source)
            place.log.filter.chooseNode(source.id, false, sources.map(one => one.id));
    }

    title: qsTr("Journal")
    keyHelp: [
        {
            "keys": "↑ ↓",
            "what": qsTr("Select an entry and show its fields")
        },
        {
            "keys": "Home End",
            "what": qsTr("Go to the oldest or newest entry")
        },
        {
            "keys": "Ctrl C",
            "what": qsTr("Copy the entry")
        }
    ]
    commands: [
        Command {
            text: qsTr("Follow")
            glyph: "down"
            shortcut: "F"
            onTriggered: list.toNewest()
        },
        Command {
            text: qsTr("Go to time…")
            glyph: "clock"
            shortcut: "Shift+G"
            onTriggered: goToTime.begin()
        },
        Command {
            text: qsTr("Wrap lines")
            shortcut: "W"
            checked: list.wrap
            onTriggered: list.wrap = !list.wrap
        },
        Command {
            id: copyCommand

            objectName: "copy"
            text: qsTr("Copy entry")
            glyph: "copy"
            enabled: place.detailed
            onTriggered: place.copy()
        },
        Command {
            id: copyAllCommand

            objectName: "copyAll"
            text: qsTr("Copy all loaded entries")
            glyph: "copy"
            shortcut: "Ctrl+Shift+C"
            enabled: place.log.count > 0
            onTriggered: PlainText.copy(place.log.textOf(0, place.log.count - 1))
        },
        Command {
            id: onlyUnitCommand

            objectName: "onlyUnit"
            text: qsTr("Show only this unit")
            glyph: "filter"
            shortcut: "U"
            enabled: Boolean(place.current.unit)
            onTriggered: place.showOnly(place.current.unit)
        },
        Command {
            id: openUnitCommand

            objectName: "openUnit"
            text: qsTr("Go to unit")
            glyph: "link"
            shortcut: "O"
            enabled: Boolean(place.current.unit)
            onTriggered: place.session.showObject("nodeUnit", place.current.unit,
                                                  place.current.node)
        },
        Command {
            id: exportCommand

            objectName: "export"
            text: qsTr("Export journal…")
            glyph: "download"
            shortcut: "E"
            onTriggered: exporting.begin()
        }
    ]
    onVisibleChanged: {
        if (place.visible)
            place.log.open();
    }
    Keys.onEscapePressed: place.log.currentRow = -1
    Keys.onPressed: event => {
        if (event.matches(StandardKey.Copy) && place.detailed) {
            place.copy();
            event.accepted = true;
        } else if (event.key === Qt.Key_Home) {
            place.log.toOldest();
            event.accepted = true;
        } else if (event.key === Qt.Key_End) {
            list.toNewest();
            event.accepted = true;
        }
    }

    WorkspaceBar {
        id: bar

        width: parent.width
        title: place.title
        summary: place.log.span

        UiButton {
            glyph: "clock"
            text: qsTr("Go to time")
            hint: qsTr("Go to a time (Shift+G)")
            onClicked: goToTime.begin()
        }
        UiButton {
            text: list.wrap ? qsTr("Unwrap") : qsTr("Wrap")
            onClicked: list.wrap = !list.wrap
        }
        UiButton {
            glyph: "download"
            text: qsTr("Export")
            onClicked: exporting.begin()
        }
    }
    JournalFilterBar {
        id: filters

        anchors.top: bar.bottom
        width: parent.width
        log: place.log
        onDismissed: list.forceActiveFocus()
    }
    UiSplit {
        anchors.top: filters.bottom
        anchors.bottom: parent.bottom
        width: parent.width

        Item {
            SplitView.fillWidth: true
            SplitView.minimumWidth: 320

            JournalList {
                id: list

                anchors.fill: parent
                focus: true
                visible: !empty.visible
                log: place.log
                onVisibleChanged: {
                    // The shell takes the focus from the list while it is hidden.
                    if (list.visible && place.Window.activeFocusItem === place)
                        list.forceActiveFocus();
                }
                onMenuWanted: (x, y) => menu.popup(list, x, y)
            }
            JournalState {
                id: empty

                anchors.fill: parent
                log: place.log
            }
        }
        JournalDetails {
            objectName: "journalDetails"
            visible: place.detailed
            SplitView.preferredWidth: Math.max(320, place.width * 0.32)
            SplitView.minimumWidth: 260
            log: place.log
            onClosed: {
                place.log.currentRow = -1;
                list.forceActiveFocus();
            }
        }
    }
    CommandMenu {
        id: menu

        commands: [copyCommand, copyAllCommand, onlyUnitCommand, openUnitCommand, exportCommand]
    }
    Connections {
        target: place.log

        function onSourcesChanged(): void {
            Qt.callLater(place.chooseWantedNode);
        }
    }
    GoToTimeDialog {
        id: goToTime

        log: place.log
    }
    JournalExportDialog {
        id: exporting

        log: place.log
    }
}
