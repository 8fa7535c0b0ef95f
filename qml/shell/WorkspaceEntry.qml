// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// One entry of the registry. It creates its workspace on the first visit, and keeps it.
Loader {
    id: entry

    // The argument of Shell.go(), and the name of the default screenshot scene.
    required property string name
    required property string title
    // The file of the Workspace.
    required property string file
    // The name of a sidebar group; see Workspaces.groups.
    required property string group
    // See Icon.name.
    required property string glyph
    // A key sequence, such as "Ctrl+4". Optional.
    property string shortcut
    // The lower-case letter that opens the workspace after G.
    property string letter
    // The kinds of object that the workspace reveals; see qml/README.md.
    property var kinds: []
    // The number of problems, for the sidebar. Its model must exist without the workspace.
    property int badge: 0
    // False: the sidebar has no item for it.
    property bool listed: true
    // False: a tab that shows only a Kubernetes context has it too.
    property bool needsAgent: true
    // Pages with their own sidebar items; see page().
    property var pages: []
    property bool current: false
    // The keys to show for it.
    readonly property string keys: entry.letter ? "G " + entry.letter.toUpperCase() : entry.shortcut
    readonly property Workspace workspace: entry.item as Workspace

    // `name` is the kind that reveal() takes for the page, and the value of Workspace.shownPage.
    function page(name: string, title: string, group: string, glyph: string): var {
        return {name, title, group, glyph, "host": entry, "listed": true, "keys": "", "badge": 0};
    }
    function load(session: ConsoleSession): void {
        if (entry.status === Loader.Null)
            entry.setSource(Qt.resolvedUrl(entry.file), {
                "session": session,
                "name": entry.name,
                "glyph": entry.glyph,
                "focus": true
            });
    }

    anchors.fill: parent
    visible: entry.current
    focus: entry.current
}
