// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A titled table that is as high as its rows, up to a maximum.
FocusScope {
    id: scope

    required property string title
    required property LiveTable model
    required property var columns
    required property string emptyText
    readonly property alias table: table
    property alias rowActions: table.rowActions
    property alias extraWidth: table.extraWidth
    readonly property bool failed: scope.model.phase === LiveTable.Failed
    readonly property bool filled: scope.model.count > 0 && !scope.failed

    height: panel.implicitHeight
    activeFocusOnTab: true

    Panel {
        id: panel

        anchors.fill: parent
        title: scope.title
        implicitHeight: panel.headHeight + (scope.filled ? table.height : status.height) + Theme.md

        DataTable {
            id: table

            x: 1 - Theme.lg
            width: panel.width - 2
            height: (Math.min(10, scope.model.count) + 1) * Theme.rowHeight
                    + (scope.model.selectedCount > 0 ? Theme.barHeight : 0)
            settingsKey: "tables/" + scope.objectName
            focus: true
            visible: scope.filled
            model: scope.model
            label: scope.title
            columns: scope.columns.filter(column => table.fits(column))
        }
        UiText {
            id: status

            width: parent.width
            visible: !scope.filled
            color: scope.failed ? Theme.bad : Theme.textMuted
            wrapMode: Text.Wrap
            text: {
                if (scope.failed)
                    return qsTr("Cannot read the list: %1").arg(scope.model.errorText);
                if (scope.model.phase !== LiveTable.Ready)
                    return qsTr("Loading…");
                return scope.model.total > 0 ? qsTr("No row matches the filter.") : scope.emptyText;
            }
        }
    }
}
