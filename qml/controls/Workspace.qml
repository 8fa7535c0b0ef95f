// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// A workspace of the shell.
FocusScope {
    required property ConsoleSession session
    required property string title
    // Set by the registry; see WorkspaceEntry.
    required property string name
    property string glyph
    // See WorkspaceEntry.pages.
    property string shownPage
    // {keys, what}: shown by `?`.
    property var keyHelp: []
    // The workspace's actions, for the menu bar, the command palette and the keyboard help. The
    // shell binds their shortcuts while the workspace is visible.
    property list<Command> commands
    // The table whose row actions the menu bar, the palette and the keyboard help also offer.
    property DataTable mainTable

    // Overridden to select an object; see ConsoleSession.showObject(). The object may arrive later.
    function reveal(kind: string, key: string, node: string): void {
    }
    // Overridden where the workspace has a filter; true when the keyboard went there.
    function focusFilter(): bool {
        return false;
    }

    objectName: name
    Accessible.role: Accessible.Pane
    Accessible.name: title
}
