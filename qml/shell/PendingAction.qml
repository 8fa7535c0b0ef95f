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

    function start(object: var, action: string): void {
        pending.object = null;
        pending.stack.showObject(object.kind, object.key, object.node);
        pending.action = action;
        pending.object = object;
    }
    function finish(): void {
        if (!pending.ready)
            return;
        const object = pending.object;
        const table = pending.table;
        const action = Array.from(table.rowActions).find(
            one => (one.objectName || one.text) === pending.action);
        // Whether an action is enabled depends on the selection, so it must be this row alone.
        table.model.clearSelection();
        pending.object = null;
        if (action && table.allows(action))
            table.trigger(action);
        else
            pending.stack.session.failed(
                qsTr("Action not available for %1").arg(object.name),
                qsTr("Its state, your role or the connection does not allow it."));
    }

    onReadyChanged: Qt.callLater(pending.finish)

    Connections {
        target: pending.stack

        function onEntryChanged(): void {
            pending.object = null;
        }
    }
    Timer {
        running: pending.object !== null
        interval: 15000
        onTriggered: {
            const name = pending.object.name;
            pending.object = null;
            pending.stack.session.failed(qsTr("Cannot run the action on %1").arg(name),
                                         qsTr("It did not appear in the list."));
        }
    }
}
