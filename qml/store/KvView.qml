// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// The v3 keyspace: one live page of the keys with a prefix.
FocusScope {
    id: view

    required property ConsoleSession session
    readonly property LiveTable rows: browser.table
    readonly property bool hasNextPage: view.rows.total >= browser.pageRows
    readonly property DataTable table: table
    // `from` is the minimum table width at which the column is shown.
    readonly property var allColumns: [
        { "title": qsTr("Key"), "column": KvBrowser.Key, "width": 0, "kind": "mono" },
        { "title": qsTr("Value"), "column": KvBrowser.Value, "width": 220, "kind": "mono",
          "quiet": true, "from": 800 },
        { "title": qsTr("Size"), "column": KvBrowser.Size, "width": 92, "kind": "number",
          "from": 480 },
        { "title": qsTr("Revision"), "column": KvBrowser.Modified, "width": 92, "kind": "number" },
        { "title": qsTr("Version"), "column": KvBrowser.Version, "width": 84, "kind": "number",
          "from": 680 },
        { "title": qsTr("Lease"), "column": KvBrowser.Lease, "width": 150, "kind": "mono",
          "quiet": true, "from": 1000 }
    ]
    readonly property list<Command> commands: [
        Command {
            text: qsTr("Show the v2 keyspace")
            shortcut: "2"
            onTriggered: view.switchWanted()
        },
        Command {
            id: previousPage

            text: qsTr("Previous page")
            shortcut: "["
            enabled: browser.page > 1
            onTriggered: browser.previousPage()
        },
        Command {
            id: nextPage

            text: qsTr("Next page")
            shortcut: "]"
            enabled: view.hasNextPage
            onTriggered: browser.nextPage()
        }
    ]

    signal switchWanted

    function focusFilter(): void {
        prefix.forceActiveFocus();
        prefix.selectAll();
    }
    function closeDetails(): void {
        view.rows.currentKey = "";
        table.forceActiveFocus();
    }

    readonly property var figures: browser.status

    Keys.onEscapePressed: view.closeDetails()

    KvBrowser {
        id: browser

        session: view.session
        active: view.parent.visible // the v2 view shows the number of v3 keys
        prefix: prefix.text
    }
    WorkspaceBar {
        id: bar

        width: parent.width
        title: qsTr("Store")
        summary: view.figures.revision === undefined || view.rows.phase !== LiveTable.Ready ? ""
                 : qsTr("Keys: %1, leases: %2, as of revision %3").arg(view.figures.keys)
                   .arg(view.figures.leases).arg(String(view.figures.revision))

        SearchField {
            id: prefix

            objectName: "kvPrefix"
            anchors.verticalCenter: parent.verticalCenter
            width: view.width < 900 ? 200 : 280
            label: qsTr("Key prefix")
            placeholderText: prefix.label
            onDismissed: table.forceActiveFocus()
        }
        KeyspaceSwitch {
            value: "v3"
            onChosen: value => value === "v2" && view.switchWanted()
        }
    }
    NoticeStrip {
        id: notices

        anchors.top: bar.bottom
        width: parent.width
        lines: [view.figures.noSpace
                ? qsTr("The quota is exceeded. Delete keys and compact the history.") : ""]
    }
    UiSplit {
        anchors.top: notices.bottom
        anchors.bottom: footer.top
        width: parent.width

        Item {
            SplitView.fillWidth: true
            SplitView.minimumWidth: 300
            clip: true

            DataTable {
                id: table

                objectName: "kvTable"
                anchors.fill: parent
                focus: true
                visible: !empty.visible
                model: view.rows
                label: qsTr("v3 keys")
                columns: view.allColumns.filter(column => table.fits(column))
            }
            CollectionState {
                id: empty

                anchors.fill: parent
                model: view.rows
                glyph: "store"
                loadingTitle: qsTr("Loading the store")
                failedTitle: qsTr("Cannot read the v3 keyspace")
                emptyTitle: prefix.text === "" && browser.page === 1 ? qsTr("No v3 keys")
                                                                     : qsTr("No matching keys")
                emptyText: qsTr("Keys that clients write through etcd's v3 API appear here.")
            }
        }
        KvDetails {
            objectName: "kvDetails"
            visible: view.rows.currentCells.length > 0
            SplitView.preferredWidth: Math.round(view.width * 0.48)
            SplitView.minimumWidth: 320
            browser: browser
            onClosed: view.closeDetails()
        }
    }
    Item {
        id: footer

        anchors.bottom: parent.bottom
        width: parent.width
        height: 40

        Divider {}
        NoteText {
            x: Theme.lg
            width: pager.x - x - Theme.md
            anchors.verticalCenter: parent.verticalCenter
            text: qsTr("Keys that contain /secrets/ are not shown.")
        }
        Row {
            id: pager

            anchors.right: parent.right
            anchors.rightMargin: Theme.lg
            anchors.verticalCenter: parent.verticalCenter
            spacing: Theme.sm

            NoteText {
                anchors.verticalCenter: parent.verticalCenter
                text: qsTr("Page %1").arg(browser.page)
            }
            UiButton {
                text: previousPage.text
                enabled: previousPage.enabled
                onClicked: browser.previousPage()
            }
            UiButton {
                objectName: "kvNextPage"
                text: nextPage.text
                enabled: nextPage.enabled
                onClicked: browser.nextPage()
            }
        }
    }
}
