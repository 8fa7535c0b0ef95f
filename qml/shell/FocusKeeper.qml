// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck

// Returns the focus to the workspace when the focused item is hidden, disabled or destroyed.
Item {
    id: keeper

    required property WorkspaceStack stack
    readonly property Item focused: keeper.Window.activeFocusItem
    readonly property bool lost: keeper.stack.visible && keeper.focused !== null
        && (!keeper.focused.visible || keeper.focused === keeper.Window.contentItem
            || keeper.focused === keeper.parent || keeper.focused === keeper.stack
            || keeper.focused === keeper.stack.workspace)
    // The innermost item that lost the focus by being hidden, such as a table that is loading.
    property Item displaced
    readonly property bool reappeared: keeper.displaced?.visible ?? false

    function focusSurrounds(item: Item): bool {
        return item !== null && (item === keeper.focused || keeper.focusSurrounds(item.parent));
    }
    function restore(): void {
        if (!keeper.reappeared)
            return;
        if (keeper.focusSurrounds(keeper.displaced))
            keeper.displaced.forceActiveFocus();
        keeper.displaced = null;
    }
    function recover(): void {
        const workspace = keeper.stack.workspace;
        if (!keeper.lost || !workspace)
            return;
        if (workspace.mainTable?.visible) {
            workspace.mainTable.forceActiveFocus();
            return;
        }
        if (!keeper.focused.visible) {
            if (!keeper.focusSurrounds(keeper.displaced))
                keeper.displaced = keeper.focused;
            keeper.focused.focus = false;
        }
        workspace.forceActiveFocus();
    }

    onReappearedChanged: Qt.callLater(keeper.restore)
    onLostChanged: Qt.callLater(keeper.recover)
    onFocusedChanged: Qt.callLater(keeper.recover)
}
