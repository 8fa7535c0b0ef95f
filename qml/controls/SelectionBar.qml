// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Shown below a DataTable's rows while some are selected: their number and the bulk actions.
Rectangle {
    id: bar

    required property var table

    objectName: "selectionBar"
    implicitHeight: Theme.controlHeight + Theme.sm * 2
    color: Theme.surface
    Accessible.role: Accessible.ToolBar
    Accessible.name: count.text

    Rectangle {
        width: parent.width
        height: 1
        color: Theme.accent
    }
    UiText {
        id: count

        objectName: "selectionCount"
        x: Theme.md
        height: parent.height
        text: qsTr("%1 selected").arg(bar.table.model.selectedCount)
        font.weight: Font.DemiBold
    }
    // Actions that do not apply or do not fit are only in the menu.
    Flow {
        anchors.left: count.right
        anchors.right: tools.left
        anchors.leftMargin: Theme.lg
        anchors.rightMargin: Theme.sm
        y: Theme.sm
        height: Theme.controlHeight
        spacing: Theme.sm
        clip: true

        Repeater {
            model: Array.from(bar.table.rowActions).filter(action => action.bulk)

            UiButton {
                required property RowAction modelData

                objectName: "bulk-" + modelData.objectName
                text: modelData.text
                glyph: modelData.glyph
                danger: modelData.danger
                visible: bar.table.allows(modelData)
                focusPolicy: y === 0 ? Qt.TabFocus : Qt.NoFocus
                onClicked: bar.table.trigger(modelData)
            }
        }
    }
    Row {
        id: tools

        anchors.right: parent.right
        anchors.rightMargin: Theme.sm
        y: Theme.sm

        UiButton {
            ghost: true
            glyph: "more"
            hint: qsTr("All actions")
            onClicked: bar.table.openMenu(tools.x, bar.table.height - bar.height, -1)
        }
        UiButton {
            objectName: "clearSelection"
            ghost: true
            glyph: "close"
            hint: qsTr("Clear selection (Esc)")
            onClicked: bar.table.model.clearSelection()
        }
    }
}
