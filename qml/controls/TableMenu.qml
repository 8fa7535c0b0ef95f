// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The context menu of a DataTable: its row actions, then copying and selection.
UiMenu {
    id: root

    required property var table
    // The index of the column under the pointer.
    property int column: 0

    objectName: "tableMenu"

    Repeater {
        model: root.table.rowActions.length

        UiMenuItem {
            required property int index
            readonly property RowAction rowAction: root.table.rowActions[index]

            text: rowAction.text
            glyph: rowAction.glyph
            keys: rowAction.shortcut
            danger: rowAction.danger
            enabled: root.table.allows(rowAction)
            onTriggered: {
                root.close();
                root.table.trigger(rowAction);
            }
        }
    }
    UiMenuSeparator {
        visible: root.table.rowActions.length > 0
        height: visible ? implicitHeight : 0
    }
    UiMenuItem {
        objectName: "copyCell"
        text: qsTr("Copy cell")
        glyph: "copy"
        enabled: root.table.model.currentRow >= 0
        onTriggered: root.table.copyCell(root.column)
    }
    UiMenuItem {
        objectName: "copyRows"
        text: root.table.targetKeys.length > 1 ? qsTr("Copy rows") : qsTr("Copy row")
        keys: "Ctrl+C"
        enabled: root.table.targetKeys.length > 0
        onTriggered: root.table.copyRows()
    }
    UiMenuItem {
        objectName: "copyJson"
        text: qsTr("Copy as JSON")
        keys: "Ctrl+Shift+C"
        enabled: root.table.targetKeys.length > 0
        onTriggered: root.table.copyJson()
    }
    UiMenuSeparator {}
    UiMenuItem {
        text: qsTr("Select all")
        keys: "Ctrl+A"
        onTriggered: root.table.selectAll()
    }
    UiMenuItem {
        objectName: "resetColumns"
        text: qsTr("Reset column widths")
        onTriggered: root.table.resetColumns()
    }
}
