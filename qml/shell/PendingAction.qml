// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// Reveals an object, waits until its row has loaded, and triggers one of its row actions.
Item {
    id: pending

    required property WorkspaceStack stack
    // See ObjectIndex.search(). Null while nothing is pending.
    property var object: null
    // The objectName or text of a RowAction.
    property string action
    readonly property DataTable table: pending.object ? pending.stack.workspace?.mainTable ?? null
                                                      : null
    readonly property bool ready: pending.table !== null && pending.object !== null
        && pending.table.shownKey === pending.object.rowKey
    readonly property RowAction rowAction: Array.from(pending.table?.rowActions ?? []).find(
        one => (one.objectName || one.text) === pending.action) ?? null
    readonly property bool allowed: pending.ready && pending.table.allows(pending.rowAction)

    function start(object: var, action: string): void {
        pending.object = null;
        pending.stack.showObject(object.kind, object.key, object.node);
        pending.action = action;
        pending.object = object;
    }
    function advance(): void {
        if (!pending.ready)
            return;
        // The action must apply to this row alone.
        pending.table.model.clearSelection();
        if (!pending.allowed)
            return;
        const [table, action] = [pending.table, pending.rowAction];
        pending.object = null;
        table.trigger(action);
    }
    function fail(reason: string): void {
        const name = pending.object.name;
        pending.object = null;
        pending.stack.session.failed(qsTr("Action not available for %1").arg(name), reason);
    }

    onReadyChanged: Qt.callLater(pending.advance)
    onAllowedChanged: Qt.callLater(pending.advance)

    Connections {
        target: pending.stack

        function onEntryChanged(): void {
            pending.object = null;
        }
    }
    // A view may enable its actions a moment after it has selected the row.
    Timer {
        running: pending.ready && !pending.allowed
        interval: 800
        onTriggered: pending.fail(qsTr("Its state, your role or the connection does not allow it."))
    }
    Timer {
        running: pending.object !== null
        interval: 15000
        onTriggered: pending.fail(qsTr("It did not appear in the list."))
    }
}
