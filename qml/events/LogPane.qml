// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// One log as a table, with the full text of the selected row beside it.
FocusScope {
    id: pane

    required property LiveTable model
    required property var columns
    required property string itemsName
    required property string glyph
    required property string emptyText
    // The cell that names a row in the details.
    required property int titleColumn

    Keys.onEscapePressed: pane.model.currentKey = ""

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
                label: pane.itemsName
                columns: pane.columns.filter(one => table.width >= (one.from ?? 0))
            }
            CollectionState {
                id: placeholder

                anchors.fill: parent
                model: pane.model
                noun: pane.itemsName
                glyph: pane.glyph
                emptyText: pane.emptyText
            }
        }
        DetailPane {
            id: details

            objectName: pane.objectName + "Details"
            visible: pane.model.currentCells.length > 0
            SplitView.preferredWidth: 340
            SplitView.minimumWidth: 300
            title: pane.model.currentCells[pane.titleColumn] ?? ""
            onClosed: {
                pane.model.currentKey = "";
                table.forceActiveFocus();
            }

            DetailBody {
                anchors.fill: parent
                anchors.topMargin: details.headHeight
                least: fields.height + Theme.lg

                FieldGrid {
                    id: fields

                    x: Theme.lg
                    width: details.width - Theme.lg * 2
                    labelWidth: 72
                    fields: pane.columns.map(one => ({
                                "label": one.title,
                                "value": pane.model.currentCells[one.column] ?? "",
                                "mono": one.kind === "mono"
                            }))
                }
            }
        }
    }
}
