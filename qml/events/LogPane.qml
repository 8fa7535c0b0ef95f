// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// One log as a table, with the full text of the selected row beside it.
FocusScope {
    id: pane

    required property EventsModel logs
    required property LiveTable model
    required property var columns
    required property string label
    // The cell that names a row in the details.
    required property int titleColumn
    // More fields for the details: {label, value, mono}.
    property var extraFields: []
    // Whether a filter other than the text filter is set.
    property bool isScoped: false
    property list<RowAction> extraActions
    readonly property alias table: table
    readonly property alias placeholder: placeholder
    readonly property var link: pane.model.currentCells.length > 0
                                ? pane.logs.linkOf(pane.model.currentKey) : ({})
    readonly property RowAction openAction: RowAction {
        objectName: "open"
        text: qsTr("Go to object")
        glyph: "link"
        shortcut: "O"
        bulk: false
        enabled: Boolean(pane.link.kind)
        onTriggered: keys => pane.openObject(keys[0])
    }
    readonly property string summary: {
        if (pane.model.phase !== LiveTable.Ready)
            return "";
        return qsTr("%1 of %2 shown").arg(pane.model.count).arg(pane.model.total);
    }

    signal scopeCleared

    function openObject(key: string): void {
        const link = Object(pane.logs.linkOf(key));
        if (link.kind)
            pane.logs.session.showObject(link.kind, link.key, link.node);
    }
    function beginExport(): void {
        picker.open();
    }

    Keys.onEscapePressed: event => {
        event.accepted = pane.model.currentKey !== "";
        pane.model.currentKey = "";
    }

    UiSplit {
        anchors.fill: parent

        Item {
            SplitView.fillWidth: true
            SplitView.minimumWidth: 320

            DataTable {
                id: table

                objectName: pane.objectName + "Table"
                anchors.fill: parent
                focus: true
                visible: !placeholder.visible
                model: pane.model
                label: pane.label
                columns: pane.columns.filter(one => table.width >= (one.from ?? 0))
                rowActions: Array.of(pane.openAction).concat(Array.from(pane.extraActions))
                onActivated: key => pane.openObject(key)
            }
            CollectionState {
                id: placeholder

                anchors.fill: parent
                model: pane.model
                glyph: "clock"
                emptyAction: pane.isScoped ? qsTr("Clear filters") : ""
                onCreateWanted: pane.scopeCleared()
            }
        }
        DetailPane {
            id: details

            objectName: pane.objectName + "Details"
            visible: pane.model.currentCells.length > 0
            SplitView.preferredWidth: Math.max(340, pane.width * 0.25)
            SplitView.minimumWidth: 300
            title: pane.model.currentCells[pane.titleColumn] ?? ""
            onClosed: {
                pane.model.currentKey = "";
                table.forceActiveFocus();
            }

            DetailBody {
                anchors.fill: parent
                anchors.topMargin: details.headHeight
                least: content.height + Theme.lg

                Column {
                    id: content

                    x: Theme.lg
                    width: details.width - Theme.lg * 2
                    spacing: Theme.md

                    FieldGrid {
                        width: parent.width
                        labelWidth: 72
                        fields: pane.columns.map(one => ({
                                    "label": one.title,
                                    "value": pane.model.currentCells[one.column] ?? "",
                                    "mono": one.kind === "mono"
                                })).concat(pane.extraFields)
                    }
                    UiButton {
                        objectName: pane.objectName + "Open"
                        visible: pane.openAction.enabled
                        glyph: "link"
                        text: pane.openAction.text
                        onClicked: pane.openObject(pane.model.currentKey)
                    }
                }
            }
        }
    }
    FilePicker {
        id: picker

        title: qsTr("Export the filtered rows")
        saving: true
        defaultName: "log-" + Qt.formatDate(new Date(), Qt.ISODate)
        nameFilters: [qsTr("CSV (*.csv)"), qsTr("JSON lines (*.jsonl)")]
        suffix: picker.filterIndex === 1 ? "jsonl" : "csv"
        onChosen: file => pane.logs.exportTo(file)
    }
}
