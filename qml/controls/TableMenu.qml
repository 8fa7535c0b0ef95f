// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The context menu of a DataTable: its row actions, then copying and selection.
UiMenu {
    id: menu

    required property var table
    // The index of the column under the pointer.
    property int column: 0

    objectName: "tableMenu"

    Repeater {
        model: menu.table.rowActions.length

        UiMenuItem {
            required property int index
            readonly property RowAction rowAction: menu.table.rowActions[index]

            text: rowAction.text
            glyph: rowAction.glyph
            keys: rowAction.shortcut
            danger: rowAction.danger
            enabled: menu.table.allows(rowAction)
            onTriggered: {
                menu.close();
                menu.table.trigger(rowAction);
            }
        }
    }
    UiMenuSeparator {
        visible: menu.table.rowActions.length > 0
        height: visible ? implicitHeight : 0
    }
    UiMenuItem {
        objectName: "copyCell"
        text: qsTr("Copy cell")
        glyph: "copy"
        enabled: menu.table.model.currentRow >= 0
        onTriggered: menu.table.copyCell(menu.column)
    }
    UiMenuItem {
        objectName: "copyRows"
        text: menu.table.targetKeys.length > 1 ? qsTr("Copy rows") : qsTr("Copy row")
        keys: "Ctrl+C"
        enabled: menu.table.targetKeys.length > 0
        onTriggered: menu.table.copyRows()
    }
    UiMenuItem {
        objectName: "copyJson"
        text: qsTr("Copy as JSON")
        keys: "Ctrl+Shift+C"
        enabled: menu.table.targetKeys.length > 0
        onTriggered: menu.table.copyJson()
    }
    UiMenuSeparator {}
    UiMenuItem {
        text: qsTr("Select all")
        keys: "Ctrl+A"
        onTriggered: menu.table.selectAll()
    }
    UiMenuItem {
        objectName: "resetColumns"
        text: qsTr("Reset column widths")
        onTriggered: menu.table.resetColumns()
    }
}
